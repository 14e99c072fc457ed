# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Takes the fingerprint of an InfluxDB 0.7 or 0.8 server by query, and compares it with a baseline."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import binascii
import hashlib
import json
import zlib

from ansible.module_utils.common.text.converters import container_to_text, to_bytes, to_native, to_text

from ..._errors import FleetError
from ..._text import plural
from ..api.timestamps import format_time, parse_time
from ..fingerprint.comparison import Comparison, alternating, check_options, uncovered, unread
from ..fingerprint.digests import Digests, outcomes
from .client import require_legacy
from .fingerprint_counts import HOUR, SECOND, bucket_list, count, count_within, shard_spans, spaces_by_series
from .fingerprint_values import read_values
from .retention import add_expiry
from .shard_space import duration

try:
    from typing import Any, Dict, Iterator, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SCHEMA = 1
LEVELS = ("metadata", "points")

HEX, OTHER = "0123456789abcdef", "ghijklmnopqrstuv"
"""Stored fingerprints may use the second alphabet in place of hexadecimal digits."""


def fingerprint(params, client, clock):
    # type: (Dict[str, Any], Any, Any) -> Dict[str, Any]
    """Return the result of influxdb_legacy_fingerprint. clock returns Unix time."""
    check_options(params)
    started = clock()
    require_legacy(client.version())
    if params["baseline"] is None:
        content = take(client, params, started)
        verdict = dict(Comparison(content.get("skipped", [])).result(0), equal=None)
    else:
        before = unpack(params["baseline"])
        content = take_again(client, before)
        verdict = compare(before, content, params["max_differences"], clock())
    shown = show(content, started)
    return dict(verdict, fingerprint=shown, seconds=round(clock() - started, 3))


def take(client, params, now):
    # type: (Any, Dict[str, Any], float) -> Dict[str, Any]
    """Read the content of a new fingerprint. now: Unix time."""
    until = microseconds(params["until"], "until") if params["until"] else int(now * SECOND)
    since = microseconds(params["since"], "since") if params["since"] else None
    content = _content(client, params["level"], params["bucket"], since, until)
    if params["level"] == "points":
        _take_points(client, params, content)
    return content


def _take_points(client, params, content):
    # type: (Any, Dict[str, Any], Dict[str, Any]) -> None
    spans, length, ends = shard_spans(client), bucket_length(params["bucket"]), content["until"]
    if params.get("values") and not params["until"]:
        ends = max([ends] + [span[2] for span in spans])
    buckets, series_spaces = bucket_list(
        content["metadata"]["databases"], spans, length, content["since"], ends
    ), spaces_by_series(client)
    counted = count_within(client, alternating(buckets), spans, series_spaces, params["row_budget"])
    content.update(
        parts=len(buckets), covered=len(counted), buckets=[bucket for bucket in counted if bucket["counts"]], skipped=[]
    )
    add_expiry(client, content["buckets"])
    if len(counted) < len(buckets):
        content["skipped"].append(
            u"{0} of {1}: row_budget is used up".format(len(buckets) - len(counted), plural(len(buckets), "bucket"))
        )
    if params.get("values"):
        digests = Digests()
        read_values(client, digests, content, spans, series_spaces)
        content["digests"] = digests.pack()
        for bucket, series, column, number in _each_count(content):
            place = _place(bucket, series)
            content["skipped"] += unread(_describe(place, column), digests.count(place, column), number)


def take_again(client, before):
    # type: (Any, Dict[str, Any]) -> Dict[str, Any]
    """Read the same buckets as the baseline."""
    metadata = read_metadata(client)
    present = metadata["databases"]
    series_spaces = spaces_by_series(client) if before["buckets"] else {}
    buckets = [
        dict(
            bucket,
            counts=count(client, bucket, bucket["counts"], series_spaces) if bucket["database"] in present else {},
        )
        for bucket in before["buckets"]
    ]
    content = dict(before, metadata=metadata, buckets=buckets)
    if "digests" in before:
        digests = Digests(Digests.unpack(before["digests"]))
        read_values(client, digests, content, shard_spans(client), series_spaces)
        content["digests"] = digests.pack()
    return content


def _content(client, level, bucket, since, until):
    # type: (Any, str, str, Optional[int], int) -> Dict[str, Any]
    return {
        "schema": SCHEMA,
        "level": level,
        "bucket": to_text(bucket),
        "since": since,
        "until": until,
        "metadata": read_metadata(client),
        "buckets": [],
        "parts": 0,
        "covered": 0,
    }


def microseconds(text, option):
    # type: (str, str) -> int
    """Convert an RFC3339 time to microseconds since 1970. Queries cannot express earlier times."""
    moment = parse_time(text) // 1000
    if moment <= 0:
        raise FleetError(
            "{0} is {1}".format(option, to_native(text)),
            "a time after 1970-01-01T00:00:00Z",
            "correct it; earlier times are counted in any case where since is empty",
        )
    return moment


def bucket_length(text):
    # type: (str) -> int
    """Return the bucket length in microseconds. It has a minimum, because each bucket takes several queries."""
    length = int(duration(text, "bucket"))
    if length < HOUR:
        raise FleetError("bucket is {0}".format(to_native(text)), "1h or more", "correct bucket", reason="duration")
    return length


def read_metadata(client):
    # type: (Any) -> Dict[str, Any]
    databases = client.databases()
    found = {
        "databases": databases,
        "users": {database: client.users(database) for database in databases},
        "continuous_queries": {database: client.continuous_queries(database) for database in databases},
        "cluster_admins": client.cluster_admins(),
    }
    # Python 2.7 has bytes here, which are not equal to the text of the baseline
    return container_to_text(found)


def show(content, now):
    # type: (Dict[str, Any], float) -> Dict[str, Any]
    """Return the fingerprint. Only its content is compared; the rest is informational."""
    text = json.dumps(content, sort_keys=True, separators=(",", ":"))
    return {
        "schema": SCHEMA,
        "level": content["level"],
        "bucket": content["bucket"],
        "since": "" if content["since"] is None else _time(content["since"]),
        "until": _time(content["until"]),
        "taken_at": _time(int(now) * SECOND),
        "metadata": content["metadata"],
        "rows": rows_of(content),
        "totals": totals(content),
        "skipped": content.get("skipped", []),
        "digest": hashlib.sha256(to_bytes(text)).hexdigest(),
        "content": to_native(binascii.hexlify(zlib.compress(to_bytes(text)))),
    }


def _time(moment):
    # type: (int) -> str
    return format_time(moment * 1000)


def unpack(baseline):
    # type: (Dict[str, Any]) -> Dict[str, Any]
    """Decode a fingerprint's content. Raises FleetError for another format."""
    packed = to_text(baseline.get("content") or "")
    try:
        plain = "".join(HEX[OTHER.index(letter)] if letter in OTHER else letter for letter in packed)
        content = json.loads(to_text(zlib.decompress(binascii.unhexlify(to_bytes(plain)))))
    except (TypeError, ValueError, zlib.error):
        content = {}
    if content.get("schema") != SCHEMA:
        raise FleetError(
            "The baseline is not a fingerprint of schema {0}".format(SCHEMA),
            "what this module returned as fingerprint",
            "pass it unchanged, or take a new one before the change",
        )
    return content


def rows_of(content):
    # type: (Dict[str, Any]) -> Dict[str, Dict[str, int]]
    """Return {database: {series: rows}}. This is a lower bound, because a row may lack any column."""
    rows = {}  # type: Dict[str, Dict[str, int]]
    for bucket in content["buckets"]:
        of_database = rows.setdefault(bucket["database"], {})
        for series in bucket["counts"]:
            of_database[series] = of_database.get(series, 0) + max(bucket["counts"][series].values())
    return rows


def totals(content):
    # type: (Dict[str, Any]) -> Dict[str, int]
    """Return the totals that the level covers."""
    metadata, rows = content["metadata"], rows_of(content)
    found = {
        "databases": len(metadata["databases"]),
        "cluster_admins": len(metadata["cluster_admins"]),
        "users": sum(len(names) for names in metadata["users"].values()),
        "continuous_queries": sum(len(texts) for texts in metadata["continuous_queries"].values()),
    }
    if content["level"] == "points":
        found.update(
            series=sum(len(of_database) for of_database in rows.values()),
            rows=sum(sum(of_database.values()) for of_database in rows.values()),
            values=sum(number for _bucket, _series, _column, number in _each_count(content)),
            buckets=content["parts"],
            covered=content["covered"],
        )
    return found


def compare(before, after, most, now=0):
    # type: (Dict[str, Any], Dict[str, Any], int, float) -> Dict[str, Any]
    """Compare two contents, listing at most this many differences. now: seconds since 1970."""
    comparison = Comparison(before.get("skipped") or uncovered(before["covered"], before["parts"], "bucket"))
    old, new = metadata_objects(before["metadata"]), metadata_objects(after["metadata"])
    comparison.differences = [u"{0} is gone".format(label) for label in sorted(old - new)]
    comparison.additions = sorted(new - old)
    present = {
        _place(bucket, series): counts for bucket in after["buckets"] for series, counts in bucket["counts"].items()
    }
    retained = dict(
        before, buckets=[_retained(comparison, bucket, present, now * SECOND) for bucket in before["buckets"]]
    )
    if comparison.expired_values:
        comparison.notes.append(u"{0} expired by retention policy".format(plural(comparison.expired_values, "value")))
    comparable = _compare_counts(comparison, retained, present)
    if "digests" in before:
        for outcome in outcomes(Digests.unpack(before["digests"]), Digests.unpack(after["digests"])):
            if outcome.place in comparable:
                comparison.digest(_describe(outcome.place, outcome.field), outcome)
    elif before["level"] == "points":
        comparison.notes.append(u"The baseline holds only counts, for times before {0}".format(_time(before["until"])))
    return comparison.result(most)


def metadata_objects(metadata):
    # type: (Dict[str, Any]) -> Any
    """Return a description of every metadata object."""
    found = {u'Database "{0}"'.format(name) for name in metadata["databases"]}
    found.update(u'Cluster administrator "{0}"'.format(name) for name in metadata["cluster_admins"])
    for kind, key in ((u"User", "users"), (u"Continuous query", "continuous_queries")):
        for database in metadata[key]:
            found.update(
                u'{0} "{1}" of database "{2}"'.format(kind, name, database) for name in metadata[key][database]
            )
    return found


def _retained(comparison, bucket, present, now):
    # type: (Comparison, Dict[str, Any], Dict[Any, Dict[str, int]], float) -> Dict[str, Any]
    """Return the bucket without the series from which retention has removed values. now: microseconds."""
    counts = dict(bucket["counts"])
    for series, (first, last) in sorted(bucket.get("expiry", {}).items()):
        place, columns = _place(bucket, series), counts.get(series, {})
        if first <= now and any(present.get(place, {}).get(column, 0) < columns[column] for column in columns):
            del counts[series]
            if last <= now:
                comparison.expired_values += sum(columns.values())
            else:
                comparison.skipped += [
                    _describe(place, column) + u": some of its shards have expired" for column in sorted(columns)
                ]
    return dict(bucket, counts=counts)


def _compare_counts(comparison, before, present):
    # type: (Comparison, Dict[str, Any], Dict[Any, Dict[str, int]]) -> Any
    """Report a lost series once and other losses by column, and return the places of the series that remain."""
    rows = rows_of(before)
    gone = {(database, series) for database in rows for series in rows[database]} - {
        (place[0], place[3]) for place in present
    }
    for database, series in sorted(gone):
        text = u'Database "{0}", series "{1}": {2} before, none after'
        comparison.differences.append(text.format(database, series, plural(rows[database][series], "row")))
    places = set()
    for bucket, series, column, number in _each_count(before):
        if (bucket["database"], series) not in gone:
            place = _place(bucket, series)
            places.add(place)
            comparison.counts(_describe(place, column), number, present.get(place, {}).get(column, 0))
    return places


def _describe(place, column):
    # type: (Tuple[str, Optional[int], int, str], str) -> str
    database, start, end, series = place
    since = u"" if start is None else u"times from {0} and ".format(_time(start))
    return u'Database "{0}", series "{1}", column "{2}", {3}before {4}'.format(
        database, series, column, since, _time(end)
    )


def _place(bucket, series):
    # type: (Dict[str, Any], str) -> Tuple[str, Optional[int], int, str]
    return bucket["database"], bucket["start"], bucket["end"], series


def _each_count(content):
    # type: (Dict[str, Any]) -> Iterator[Tuple[Dict[str, Any], str, str, int]]
    for bucket in content["buckets"]:
        for series in sorted(bucket["counts"]):
            for column in sorted(bucket["counts"][series]):
                yield bucket, series, column, bucket["counts"][series][column]
