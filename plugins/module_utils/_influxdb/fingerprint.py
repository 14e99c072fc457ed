# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the data of an InfluxDB server looks like, and in what two such pictures differ.

Values are counted per shard group, measurement and field, for times before the fingerprint was taken. Whoever writes meanwhile can
only add to them, so that fewer values afterwards are always a loss.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import hashlib
import json
import re

from ansible.module_utils.common.text.converters import container_to_text, to_bytes, to_native

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.client import literal, quote
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.metadata import (
    INTERNAL,
    NAMES_KEPT_SINCE,
    read_metadata,
    read_shards,
    version_tuple,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.metadata_diff import (
    metadata_additions,
    metadata_differences,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.timestamps import (
    BILLION,
    format_time,
    parse_time,
)

try:
    from typing import Any, Dict, Iterable, Iterator, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SCHEMA = 1
LEVELS = ("metadata", "series", "points")
QUERY_LENGTH = 3000
"""Characters after which a query gets no further statement: it is sent as a URL, and what stands between may cut long ones."""

SAMPLED = 20
"""How many points of a series are looked at one by one."""
BUCKET = ("database", "policy", "start", "end")
"""What names a time range."""

FIRST_TIME = -(2**63)
"""The server knows no earlier time. Of the shard group around it, in September 1677, one and the same server finds points in some queries
and not in others, and differently after a restart (observed), so that it is not counted."""


def fingerprint(params, client, clock):
    # type: (Dict[str, Any], Any, Any) -> Dict[str, Any]
    """What influxdb_fingerprint returns. clock: seconds since 1970."""
    started = clock()
    if params["baseline"] is None:
        after = take(client, params["level"], params["until"], params["row_budget"], started, container_to_text(params["databases"] or []))
        if params["samples"]:
            after["samples"] = list(take_samples(client, after["buckets"], params["samples"], after["until"]))
        return dict(_verdict(None, 0, 0), additions=[], fingerprint=after, seconds=round(clock() - started, 3))
    # Python 2.7 hands over bytes, which are not equal to the text that the server sends
    baseline = container_to_text(params["baseline"])
    check_baseline(baseline)
    after = take_again(client, baseline, started)
    if "samples" in baseline:
        after["samples"] = [sampled(client, one, baseline["until"]) for one in baseline["samples"] if not _expired(one, started)]
    ended = clock()
    found = differences(baseline, after, ended, hides_blanks(client), params["compare_metadata"])
    verdict = _verdict(found, params["max_differences"], expired_buckets(baseline, ended))
    added = metadata_additions(baseline["metadata"], after["metadata"])
    return dict(verdict, additions=added, fingerprint=after, seconds=round(ended - started, 3))


def _verdict(found, most, expired):
    # type: (Optional[List[str]], int, int) -> Dict[str, Any]
    return {
        "changed": False,
        "differences": (found or [])[:most],
        "difference_count": len(found or []),
        "expired_buckets": expired,
        "equal": None if found is None else not found,
    }


def take(client, level, until, row_budget, now, databases=()):
    # type: (Any, str, str, int, float, Iterable[str]) -> Dict[str, Any]
    """A fingerprint of the server. until: RFC3339, or empty for now (seconds since 1970). databases: those to look at, empty for all."""
    ends = parse_time(until) if until else int(now * 1000000) * 1000
    metadata = read_user_metadata(client)
    metadata["databases"] = [database for database in metadata["databases"] if not databases or database["name"] in databases]
    found = {"metadata": metadata, "buckets": [], "series": {}}  # type: Dict[str, Any]
    parts = 0
    if level == "points":
        groups = shard_groups([shard for shard in read_shards(client) if not databases or shard["database"] in databases], ends)
        parts = len(groups)
        found["buckets"] = _count_within(client, alternating(groups), ends, row_budget)
    if level == "series":
        parts = len(metadata["databases"])
        found["series"] = _series_within(client, metadata, row_budget)
    return _finished(found, level, ends, now, parts)


def take_again(client, baseline, now):
    # type: (Any, Dict[str, Any], float) -> Dict[str, Any]
    """A fingerprint of exactly what baseline counted."""
    ends = parse_time(baseline["until"])
    metadata = read_user_metadata(client)
    there = {(db["name"], policy["name"]) for db in metadata["databases"] for policy in db["retention_policies"]}
    contents = Contents(client)
    found = {"metadata": metadata, "series": {}, "buckets": []}  # type: Dict[str, Any]
    for bucket in baseline["buckets"]:
        known = (bucket["database"], bucket["policy"]) in there
        counts = count_bucket(client, contents, bucket, ends, None) if known and not _expired(bucket, now) else {}
        if counts is not None and contents.may_lack:
            lacking = [name for name in bucket["counts"] if _lacks(counts.get(name, {}), bucket["counts"][name])]
            counts.update(_counts_of_rows(client, lacking, bucket, ends))
        found["buckets"].append(dict(bucket, counts=counts))
    for database in metadata["databases"]:
        if database["name"] in baseline["series"]:
            found["series"][database["name"]] = count_series(client, database, None)
    return _finished(found, baseline["level"], ends, now, baseline["totals"].get("buckets", 0))


def check_baseline(baseline):
    # type: (Dict[str, Any]) -> None
    if baseline.get("schema") != SCHEMA or baseline.get("level") not in LEVELS:
        raise FleetError(
            "The baseline is not a fingerprint of schema {0}".format(SCHEMA),
            "what this module returned as fingerprint",
            "pass it unchanged, or take a new one before the change",
        )


def read_user_metadata(client):
    # type: (Any) -> Dict[str, Any]
    """The metadata without the database that the server keeps for itself."""
    metadata = read_metadata(client)
    return dict(metadata, databases=[db for db in metadata["databases"] if db["name"] != INTERNAL])


def shard_groups(shards, ends):
    # type: (List[Dict[str, Any]], int) -> List[Dict[str, Any]]
    """The time ranges to count, each once however many shards share it, in the order of time."""
    groups = {}
    for shard in shards:
        if shard["database"] != INTERNAL and FIRST_TIME <= parse_time(shard["start"]) < ends:
            group = {key: shard[key] for key in ("database", "policy", "start", "end", "expiry")}
            groups[_bucket_key(group)] = group
    return sorted(groups.values(), key=lambda group: (parse_time(group["start"]), group["database"], group["policy"]))


def alternating(items):
    # type: (List[Any]) -> List[Any]
    """Last, first, last but one, second and so on: a budget that ends early has then seen both ends."""
    half = (len(items) + 1) // 2
    newest, oldest = items[::-1][:half], items[: len(items) - half]
    mixed = [item for pair in zip(newest, oldest) for item in pair]
    return mixed + newest[len(oldest) :]


def _count_within(client, groups, ends, budget):
    # type: (Any, List[Dict[str, Any]], int, int) -> List[Dict[str, Any]]
    """The counted groups, as far as the budget of counts goes."""
    contents, buckets = Contents(client), []
    for group in groups:
        if contents.hidden(group["database"]):
            continue
        counts = count_bucket(client, contents, group, ends, budget)
        if counts is None:
            break
        budget -= sum(len(of_measurement) for of_measurement in counts.values())
        buckets.append(dict(group, counts=counts))
    return buckets


class Contents(object):
    """The measurements of each database, asked once, and what to count of them.

    count(*) came with 1.0 (influxdata/influxdb#5750). It goes by measurement, as one query for all would have a column for every field of
    every measurement. Older releases have to be told the fields. They list those of the whole database, whereas later ones list those of
    the default policy only (observed), unless that policy has no shard group: 0.12 and 0.13 then list nothing.

    earliest: the first time that the server counts. Of a range that begins before it, 0.10 counts nothing at all (observed).
    may_lack: whether counts may lack something that is there. A data node of InfluxDB Cluster leaves out fields, now and then, where one of
    the others that it asks has no point of that time (1.8.11-c1.2.0, query.Iterators.coerce, and observed).
    """

    def __init__(self, client):
        # type: (Any) -> None
        self._client = client
        self._known = {}  # type: Dict[str, Dict[str, Optional[List[str]]]]
        named = client.ping()["version"]
        version = version_tuple(named)
        self._by_field = version < [1, 0, 0]
        self._repeats = [0, 12, 0] <= version < [1, 0, 0]
        self._repeated = {}  # type: Dict[Tuple[str, str], List[Tuple[str, str, int]]]
        self.earliest = 0 if version < [0, 11, 0] else FIRST_TIME
        self.may_lack = "-c" in named

    def of(self, database):
        # type: (str) -> Dict[str, Optional[List[str]]]
        """{measurement: its fields, None for all that there are}."""
        if database not in self._known:
            self._known[database] = (self._fields if self._by_field else self._measurements)(database)
        return self._known[database]

    def hidden(self, database):
        # type: (str) -> bool
        """Whether there may be more than the server tells."""
        return self._by_field and not self.of(database)

    def repeated(self, database, policy):
        # type: (str, str) -> List[Tuple[str, str, int]]
        """The series that the server counts more than once: measurement, how the condition goes on that only this series meets, how often.

        Where several shards want a new series at once, as they do at a start, 0.12 and 0.13 may put it into their index for each of them
        (observed, and mended in 1.0). Two first rows of one time give it away, as no series has two values of one time.
        """
        place = (database, policy)
        if place not in self._repeated:
            source = u".".join(quote(name) for name in place)
            self._repeated[place] = list(self._find_repeated(database, source)) if self._repeats else []
        return self._repeated[place]

    def _find_repeated(self, database, source):
        # type: (str, str) -> Iterator[Tuple[str, str, int]]
        last = None
        for row in self._client.stream(u"SELECT * FROM {0}./.*/ GROUP BY * LIMIT 2".format(source), database=database):
            this = (row["_name"], row["_tags"], row["time"])
            if this == last:
                only = _only(row["_tags"] or {})
                text = u"SELECT * FROM {0}.{1} WHERE time = {2}{3}".format(source, quote(row["_name"]), parse_time(row["time"]), only)
                yield row["_name"], only, len(self._client.query(text, database=database))
            last = this

    def _measurements(self, database):
        # type: (str) -> Dict[str, Optional[List[str]]]
        return {row["name"]: None for row in self._client.stream(u"SHOW MEASUREMENTS", database=database)}

    def _fields(self, database):
        # type: (str) -> Dict[str, Optional[List[str]]]
        found = {}  # type: Dict[str, Any]
        for row in self._client.stream(u"SHOW FIELD KEYS", database=database):
            found.setdefault(row["_name"], set()).add(row["fieldKey"])
        return {measurement: sorted(found[measurement]) for measurement in found}


def count_bucket(client, contents, bucket, ends, budget):
    # type: (Any, Contents, Dict[str, Any], int, Optional[int]) -> Optional[Dict[str, Dict[str, int]]]
    """{measurement: {field: number of values}} of one time range, without zeros; None if there are more than budget."""
    counts, rows = {}, 0
    measurements = contents.of(bucket["database"])
    start = max(parse_time(bucket["start"]), contents.earliest)
    for text in statements(measurements, dict(bucket, start=format_time(start)), ends):
        for row in client.stream(text, database=bucket["database"]):
            numbers = _numbers(measurements[row["_name"]], row)
            if numbers:
                counts[row["_name"]] = numbers
            rows += len(numbers)
            if budget is not None and rows > budget:
                return None
    for measurement, only, times in contents.repeated(bucket["database"], bucket["policy"]):
        if measurement not in counts:
            continue
        fields = sorted(counts[measurement])
        for row in client.query(_statement(measurement, fields, bucket, ends) + only, bucket["database"]):
            for field, number in _numbers(fields, row).items():
                counts[measurement][field] -= number // times * (times - 1)
    return counts


def _counts_of_rows(client, measurements, bucket, ends):
    # type: (Any, List[str], Dict[str, Any], int) -> Dict[str, Dict[str, int]]
    """The same for some measurements, out of whole rows. That takes a cluster much longer, and it leaves nothing out."""
    counts = {}
    for name in measurements:
        for row in client.stream(_statement(name, None, bucket, ends, u"(SELECT * FROM {0})"), database=bucket["database"]):
            counts[name] = _numbers(None, row)
    return counts


def _lacks(counts, before):
    # type: (Dict[str, int], Dict[str, int]) -> bool
    """Say whether a field has fewer values than before."""
    return any(counts.get(field, 0) < before[field] for field in before)


def _numbers(fields, row):
    # type: (Optional[List[str]], Dict[str, Any]) -> Dict[str, int]
    """Values by field. The columns are count_FIELD of count(*), or n0, n1, ... A field without values is null, 0 or missing."""
    if fields is None:
        columns = [(name, name[len("count_") :]) for name in row if name.startswith("count_")]
    else:
        columns = [("n{0}".format(index), field) for index, field in enumerate(fields)]
    return {field: row[column] for column, field in columns if row.get(column)}


def statements(measurements, bucket, ends):
    # type: (Dict[str, Optional[List[str]]], Dict[str, Any], int) -> Iterator[str]
    """Queries that count every field of every measurement in the bucket's time range, as many statements in each as fit."""
    parts, length = [], 0  # type: List[str], int
    for name in sorted(measurements):
        parts.append(_statement(name, measurements[name], bucket, ends))
        length += len(parts[-1])
        if length > QUERY_LENGTH:
            yield u"; ".join(parts)
            parts, length = [], 0
    if parts:
        yield u"; ".join(parts)


def _statement(measurement, fields, bucket, ends, rows=u"{0}"):
    # type: (str, Optional[List[str]], Dict[str, Any], int, str) -> str
    """0.13 takes no date before 1970 nor after 2050. A number of microseconds is taken by all that have to be told the fields."""
    if fields is None:
        source, start, end = _place(measurement, bucket, ends)
        times = format_time(start), format_time(end)
        return u"SELECT count(*) FROM {0} WHERE time >= '{1}' AND time < '{2}'".format(rows.format(source), *times)
    counts = u", ".join(u"count({0}) AS n{1}".format(quote(field), index) for index, field in enumerate(fields))
    return _select(counts, measurement, bucket, ends)


def _select(what, measurement, bucket, ends):
    # type: (str, str, Dict[str, Any], int) -> str
    source, start, end = _place(measurement, bucket, ends)
    return u"SELECT {0} FROM {1} WHERE time >= {2}u AND time < {3}u".format(what, source, start // 1000, end // 1000)


def _place(measurement, bucket, ends):
    # type: (str, Dict[str, Any], int) -> Tuple[str, int, int]
    """How a query names a measurement, and the times between which a bucket is looked at."""
    source = u".".join(quote(name) for name in (bucket["database"], bucket["policy"], measurement))
    return source, parse_time(bucket["start"]), min(ends, parse_time(bucket["end"]))


def _series_within(client, metadata, budget):
    # type: (Any, Dict[str, Any], int) -> Dict[str, Dict[str, int]]
    """{database: {measurement: number of series}}, as far as the budget of series goes."""
    series = {}
    for database in metadata["databases"]:
        counts = count_series(client, database, budget)
        if counts is None:
            break
        budget -= sum(counts.values())
        series[database["name"]] = counts
    return series


def count_series(client, database, budget):
    # type: (Any, Dict[str, Any], Optional[int]) -> Optional[Dict[str, int]]
    """{measurement: number of series}; None if there are more than budget.

    Asked for each policy, of which the largest number is taken: an index in memory has the series of the whole database and shows them for
    every policy that has a shard group, an index on disk shows those of the policy (observed).
    """
    most = {}  # type: Dict[str, int]
    for policy in database["retention_policies"]:
        counts = _count_series_of(client, database["name"], policy["name"], budget)
        if counts is None:
            return None
        for measurement in counts:
            most[measurement] = max(counts[measurement], most.get(measurement, 0))
    return most


def _count_series_of(client, database, policy, budget):
    # type: (Any, str, str, Optional[int]) -> Optional[Dict[str, int]]
    counts = {}  # type: Dict[str, int]
    text = u"SHOW SERIES FROM {0}.{1}./.*/".format(quote(database), quote(policy))
    for rows, row in enumerate(client.stream(text, database=database), 1):
        # 0.10 has a series of rows per measurement and the column _key, later releases only the column key
        measurement = measurement_of(row["_key"] if "_key" in row else row["key"])
        counts[measurement] = counts.get(measurement, 0) + 1
        if budget is not None and rows > budget:
            return None
    return counts


def measurement_of(key):
    # type: (str) -> str
    """The measurement of a series key: all before the first comma that is not escaped."""
    measurement = re.sub(r"(?s)^((?:\\.|[^,\\])*),.*", r"\1", key)
    return re.sub(r"\\([, ])", r"\1", measurement)


def _finished(found, level, ends, now, parts):
    # type: (Dict[str, Any], str, int, float, int) -> Dict[str, Any]
    """The fingerprint. parts: how many shard groups, or databases at the level series, there were to count."""
    body = dict(found, schema=SCHEMA, level=level, until=format_time(ends))
    text = json.dumps(body, sort_keys=True, separators=(",", ":"))
    return dict(
        body,
        taken_at=format_time(int(now) * BILLION),
        totals=dict(_metadata_totals(found["metadata"]), **_counted(found, level, parts)),
        digest=hashlib.sha256(to_bytes(text)).hexdigest(),
    )


def _metadata_totals(metadata):
    # type: (Dict[str, Any]) -> Dict[str, int]
    databases = metadata["databases"]
    return {
        "databases": len(databases),
        "policies": sum(len(database["retention_policies"]) for database in databases),
        "users": len(metadata["users"]),
        "continuous_queries": sum(len(database["continuous_queries"]) for database in databases),
        "subscriptions": sum(len(database["subscriptions"]) for database in databases),
    }


def _counted(found, level, parts):
    # type: (Dict[str, Any], str, int) -> Dict[str, int]
    """The totals of what the level counts; of what it does not count there are none."""
    if level == "points":
        counts = [(b["database"], name, sum(b["counts"][name].values())) for b in found["buckets"] for name in b["counts"]]
        things, covered = "values", found["buckets"]
    elif level == "series":
        counts = [(database, name, one[name]) for database, one in found["series"].items() for name in one]
        things, covered = "series", found["series"]
    else:
        return {}
    return {
        "measurements": len({count[:2] for count in counts}),
        things: sum(count[2] for count in counts),
        "buckets": parts,
        "covered": len(covered),
    }


def hides_blanks(client):
    # type: (Any) -> bool
    """Releases before that show no values of a measurement with a blank in its name once they were started again (observed)."""
    return tuple(version_tuple(client.ping()["version"])) < NAMES_KEPT_SINCE


def differences(before, after, now, blanks_hidden=False, compare_metadata=True):
    # type: (Dict[str, Any], Dict[str, Any], float, bool, bool) -> List[str]
    """What after lacks of before, a sentence each; [] where nothing was lost. now: seconds since 1970."""
    found = metadata_differences(before["metadata"], after["metadata"]) if compare_metadata else []
    found.extend(_bucket_differences(before, after, now, blanks_hidden))
    found.extend(_series_differences(before, after))
    found.extend(_sample_differences(before.get("samples", []), after.get("samples", []), now))
    return found


def _bucket_differences(before, after, now, blanks_hidden):
    # type: (Dict[str, Any], Dict[str, Any], float, bool) -> Iterator[str]
    counted = {_bucket_key(bucket): bucket["counts"] for bucket in after["buckets"]}
    for bucket in before["buckets"]:
        if _expired(bucket, now):
            continue
        there = counted.get(_bucket_key(bucket), {})
        for measurement, field, number in _each_count(bucket["counts"]):
            left = sum(there[name].get(field, 0) for name in _names_of(measurement, there))
            if left < number and not (blanks_hidden and u" " in measurement):
                yield to_native(
                    u'Database "{0}", policy "{1}", measurement "{2}", field "{3}", from {4} to {5}: '
                    u"{6} values before, {7} after".format(
                        bucket["database"],
                        bucket["policy"],
                        measurement,
                        field,
                        bucket["start"],
                        bucket["end"],
                        number,
                        left,
                    )
                )


def take_samples(client, buckets, most, until):
    # type: (Any, List[Dict[str, Any]], int, str) -> Iterator[Dict[str, Any]]
    """The values of some series, out of measurements and time ranges that are evenly chosen among all that were counted."""
    found = [(bucket, measurement) for bucket in buckets for measurement in sorted(bucket["counts"])]
    for bucket, measurement in found[:: -(-len(found) // most)] if found else []:
        sample = dict({key: bucket[key] for key in BUCKET + ("expiry",)}, measurement=measurement, tags={})  # type: Dict[str, Any]
        text = _select(u"*", measurement, bucket, parse_time(until)) + u" GROUP BY * LIMIT 1 SLIMIT 1"
        for row in client.stream(text, database=bucket["database"]):
            yield sampled(client, dict(sample, tags=row["_tags"] or {}), until)


def sampled(client, sample, until):
    # type: (Any, Dict[str, Any], str) -> Dict[str, Any]
    """The sample with a checksum of the first values of its series."""
    digest = hashlib.sha256()
    text = u"{0}{1} LIMIT {2}".format(_select(u"*", sample["measurement"], sample, parse_time(until)), _only(sample["tags"]), SAMPLED)
    for row in client.stream(text, database=sample["database"]):
        # A field that only others have is null.
        digest.update(to_bytes(json.dumps({name: row[name] for name in row if row[name] is not None}, sort_keys=True)))
    return dict(sample, values=digest.hexdigest())


def _only(tags):
    # type: (Dict[str, str]) -> str
    """How a condition goes on that only the series with these tags meets."""
    return u"".join(u" AND {0} = {1}".format(quote(tag), literal(tags[tag])) for tag in sorted(tags))


def _sample_differences(before, after, now):
    # type: (List[Dict[str, Any]], List[Dict[str, Any]], float) -> Iterator[str]
    for sample in before:
        if sample not in after and not _expired(sample, now):
            yield to_native(
                u'Database "{database}", policy "{policy}", measurement "{measurement}", from {start}, tags {tags}: other values'.format(
                    **dict(sample, tags=_shown(sample["tags"]))
                )
            )


def _names_of(measurement, there):
    # type: (str, Iterable[str]) -> List[str]
    """What a measurement is called there, by a release that reads names in another way.

    Once they were started again, releases before 0.13 call "a,b" and "a,c" "a\\" (influxdata/influxdb#6496).
    """
    if measurement in there:
        return [measurement]
    return [name for name in there if measurement == _misread(name) or name == _misread(measurement)]


def _misread(name):
    # type: (str) -> str
    return name.partition(u",")[0] + u"\\" if u"," in name else name


def _bucket_key(bucket):
    # type: (Dict[str, Any]) -> Tuple[str, ...]
    return tuple(bucket[key] for key in BUCKET)


def _each_count(counts):
    # type: (Dict[str, Dict[str, int]]) -> Iterator[Tuple[str, str, int]]
    for measurement in sorted(counts):
        for field in sorted(counts[measurement]):
            yield measurement, field, counts[measurement][field]


def _series_differences(before, after):
    # type: (Dict[str, Any], Dict[str, Any]) -> Iterator[str]
    for database in sorted(before["series"]):
        there = after["series"].get(database, {})
        for measurement in sorted(before["series"][database]):
            number, left = before["series"][database][measurement], there.get(measurement, 0)
            if left < number:
                yield to_native(
                    u'Database "{0}", measurement "{1}": {2} series before, {3} after'.format(
                        database, measurement, number, left
                    )
                )


def expired_buckets(baseline, now):
    # type: (Dict[str, Any], float) -> int
    """How many of its buckets the retention policy has removed since, or is about to."""
    return sum(_expired(bucket, now) for bucket in baseline["buckets"])


def _expired(bucket, now):
    # type: (Dict[str, Any], float) -> bool
    return bucket["expiry"] is not None and parse_time(bucket["expiry"]) <= now * BILLION


def _shown(value):
    # type: (Any) -> str
    return json.dumps(value, ensure_ascii=False, sort_keys=True)
