# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Takes the fingerprint of an InfluxDB 0.7 or 0.8 server by query, and compares it with a baseline.

The content of a fingerprint is the names of the metadata objects. At the level "points" it also has the count of each
column by time bucket, and on request digests of the values. Times in it are in microseconds. For a comparison, exactly
the buckets and series of the baseline are read again.

A metadata object or a series that is gone is a difference. ../fingerprint/comparison.py judges the counts and digests.
A series whose shards in a bucket were due to expire, by the baseline's shard spaces, may have fewer values there.

Without digests, a changed value is not seen. Neither are passwords, permissions, or buckets beyond the row budget.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import binascii
import hashlib
import json
import zlib

from ansible.module_utils.common.text.converters import container_to_text, to_bytes, to_native, to_text

from ... import _annotations as t
from ..._errors import FleetError
from ..._evidence import Remark
from ..._text import plural
from ..api.timestamps import format_time, parse_time
from ..fingerprint.comparison import Comparison, alternating, check_options, uncovered, unread
from ..fingerprint.digests import Digests, outcomes
from .client import require_legacy
from .fingerprint_counts import HOUR, SECOND, bucket_list, count, count_within, shard_spans, spaces_by_series
from .fingerprint_values import read_values
from .retention import add_expiry
from .shard_space import duration

Bucket = t.Dict[str, t.Any]
Content = t.Dict[str, t.Any]
Params = t.Dict[str, t.Any]
Place = t.Tuple[str, t.Optional[int], int, str]  # database, bucket start and end, series; as the digests store it
CountsByPlace = t.Dict[Place, t.Dict[str, int]]

SCHEMA = 1
LEVELS = ("metadata", "points")
NANOSECONDS_PER_MICROSECOND = 1000

HEX_BY_LETTER = dict(zip("ghijklmnopqrstuv", "0123456789abcdef"))
"""Stored fingerprints may use these letters in place of hexadecimal digits."""


def fingerprint(params, client, clock):
    # type: (Params, t.Any, t.Any) -> dict[str, t.Any]
    """Return the result of influxdb_legacy_fingerprint. clock returns Unix time."""
    check_options(params)
    started = clock()
    require_legacy(client.version())
    if params["baseline"] is None:
        content = take(client, params, started)
        nothing_compared = Comparison(content.get("skipped", []))
        verdict = dict(nothing_compared.result(0), equal=None)
    else:
        before = unpack(params["baseline"])
        content = take_again(client, before)
        verdict = compare(before, content, params["max_differences"], clock())
    packed = pack(content, started)
    return dict(verdict, fingerprint=packed, seconds=round(clock() - started, 3))


# Reading


def take(client, params, now):
    # type: (t.Any, Params, float) -> Content
    """Read the content of a new fingerprint. now: Unix time."""
    until = microseconds(params["until"], "until") if params["until"] else int(now * SECOND)
    since = microseconds(params["since"], "since") if params["since"] else None
    content = {
        "schema": SCHEMA,
        "level": params["level"],
        "bucket": to_text(params["bucket"]),
        "since": since,
        "until": until,
        "metadata": read_metadata(client),
        "buckets": [],  # those that were counted and have values
        "parts": 0,  # how many buckets there are
        "covered": 0,  # how many of them were counted
    }  # type: Content
    if params["level"] == "points":
        _take_points(client, params, content)
    return content


def _take_points(client, params, content):
    # type: (t.Any, Params, Content) -> None
    """Add the counts to a content, and the digests if params asks for values."""
    spans = shard_spans(client)
    length = bucket_length(params["bucket"])
    end = content["until"]
    if params.get("values") and not params["until"]:
        # The buckets then reach to the end of the last shard, which includes future-dated points.
        end = max([end] + [span.end for span in spans])
    buckets = bucket_list(content["metadata"]["databases"], spans, length, content["since"], end)
    series_spaces = spaces_by_series(client)

    counted = count_within(client, alternating(buckets), spans, series_spaces, params["row_budget"])
    content["parts"] = len(buckets)
    content["covered"] = len(counted)
    content["buckets"] = [bucket for bucket in counted if bucket["counts"]]
    content["skipped"] = []
    add_expiry(client, content["buckets"])
    uncounted = len(buckets) - len(counted)
    if uncounted:
        content["skipped"].append(
            u"{0} of {1}: row_budget is used up".format(uncounted, plural(len(buckets), "bucket"))
        )

    if params.get("values"):
        digests = Digests()
        read_values(client, digests, content, spans, series_spaces)
        content["digests"] = digests.pack()
        for bucket, series, column, number in _each_count(content):
            place = _place(bucket, series)
            content["skipped"] += unread(_describe(place, column), digests.count(place, column), number)


def take_again(client, before):
    # type: (t.Any, Content) -> Content
    """Read the same buckets, series and columns as a baseline's content has."""
    metadata = read_metadata(client)
    series_spaces = {}
    if before["buckets"]:
        series_spaces = spaces_by_series(client)

    buckets = []
    for bucket in before["buckets"]:
        counts = {}
        if bucket["database"] in metadata["databases"]:
            counts = count(client, bucket, bucket["counts"], series_spaces)
        buckets.append(dict(bucket, counts=counts))
    content = dict(before, metadata=metadata, buckets=buckets)

    if "digests" in before:
        digests = Digests(Digests.unpack(before["digests"]))
        read_values(client, digests, content, shard_spans(client), series_spaces)
        content["digests"] = digests.pack()
    return content


def microseconds(text, option):
    # type: (str, str) -> int
    """Convert an option's RFC3339 time to microseconds since 1970. Queries cannot express earlier times."""
    moment = parse_time(text) // NANOSECONDS_PER_MICROSECOND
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
    # type: (t.Any) -> dict[str, t.Any]
    databases = client.databases()
    metadata = {
        "databases": databases,
        "users": {database: client.users(database) for database in databases},
        "continuous_queries": {database: client.continuous_queries(database) for database in databases},
        "cluster_admins": client.cluster_admins(),
    }
    # Python 2.7 has bytes here, which are not equal to the text of the baseline.
    return container_to_text(metadata)


# The stored form


def pack(content, now):
    # type: (Content, float) -> dict[str, t.Any]
    """Return the fingerprint of a content. Only its key "content" is compared later; the rest is informational."""
    serialized = to_bytes(json.dumps(content, sort_keys=True, separators=(",", ":")))
    return {
        "schema": SCHEMA,
        "level": content["level"],
        "bucket": content["bucket"],
        "since": "" if content["since"] is None else _format_time(content["since"]),
        "until": _format_time(content["until"]),
        "taken_at": _format_time(int(now) * SECOND),
        "metadata": content["metadata"],
        "rows": rows_of(content),
        "totals": totals(content),
        "skipped": content.get("skipped", []),
        "digest": hashlib.sha256(serialized).hexdigest(),
        "content": to_native(binascii.hexlify(zlib.compress(serialized))),
    }


def unpack(baseline):
    # type: (dict[str, t.Any]) -> Content
    """Decode a fingerprint's content. Raises FleetError for another format."""
    packed = to_text(baseline.get("content") or "")
    try:
        hexadecimal = "".join(HEX_BY_LETTER.get(letter, letter) for letter in packed)
        serialized = zlib.decompress(binascii.unhexlify(to_bytes(hexadecimal)))
        content = json.loads(to_text(serialized))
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
    # type: (Content) -> dict[str, dict[str, int]]
    """Return {database: {series: rows}}. This is a lower bound, because a row may lack any column."""
    rows = {}  # type: dict[str, dict[str, int]]
    for bucket in content["buckets"]:
        rows_by_series = rows.setdefault(bucket["database"], {})
        for series, column_counts in bucket["counts"].items():
            rows_by_series[series] = rows_by_series.get(series, 0) + max(column_counts.values())
    return rows


def totals(content):
    # type: (Content) -> dict[str, int]
    """Return the totals that the level covers."""
    metadata = content["metadata"]
    rows = rows_of(content)
    sums = {
        "databases": len(metadata["databases"]),
        "cluster_admins": len(metadata["cluster_admins"]),
        "users": sum(len(names) for names in metadata["users"].values()),
        "continuous_queries": sum(len(texts) for texts in metadata["continuous_queries"].values()),
    }
    if content["level"] == "points":
        sums["series"] = sum(len(rows_by_series) for rows_by_series in rows.values())
        sums["rows"] = sum(sum(rows_by_series.values()) for rows_by_series in rows.values())
        sums["values"] = sum(number for _bucket, _series, _column, number in _each_count(content))
        sums["buckets"] = content["parts"]
        sums["covered"] = content["covered"]
    return sums


# Comparing


def compare(before, after, max_differences, now=0):
    # type: (Content, Content, int, float) -> dict[str, t.Any]
    """Compare two contents, and return the verdict. now: seconds since 1970."""
    skipped = before.get("skipped") or uncovered(before["covered"], before["parts"], "bucket")
    comparison = Comparison(skipped)
    objects_before = metadata_objects(before["metadata"])
    objects_after = metadata_objects(after["metadata"])
    for label in sorted(objects_before - objects_after):
        comparison.differences.append(Remark(u"{0} is gone".format(label), [u"gone|" + label]))
    comparison.additions = sorted(objects_after - objects_before)

    counts_after = {}  # type: CountsByPlace
    for bucket in after["buckets"]:
        for series, column_counts in bucket["counts"].items():
            counts_after[_place(bucket, series)] = column_counts
    retained = [_without_expired(comparison, bucket, counts_after, now * SECOND) for bucket in before["buckets"]]
    if comparison.expired_values:
        comparison.notes.append(u"{0} expired by retention policy".format(plural(comparison.expired_values, "value")))
    compared_places = _compare_counts(comparison, dict(before, buckets=retained), counts_after)

    if "digests" in before:
        for outcome in outcomes(Digests.unpack(before["digests"]), Digests.unpack(after["digests"])):
            if outcome.place in compared_places:
                comparison.digest(_describe(outcome.place, outcome.field), outcome)
    elif before["level"] == "points":
        until = _format_time(before["until"])
        comparison.notes.append(u"The baseline holds only counts, for times before {0}".format(until))
    return comparison.result(max_differences)


def metadata_objects(metadata):
    # type: (dict[str, t.Any]) -> set[str]
    """Return a description of every metadata object."""
    labels = {u'Database "{0}"'.format(name) for name in metadata["databases"]}
    labels.update(u'Cluster administrator "{0}"'.format(name) for name in metadata["cluster_admins"])
    for kind, key in ((u"User", "users"), (u"Continuous query", "continuous_queries")):
        for database, names in metadata[key].items():
            labels.update(u'{0} "{1}" of database "{2}"'.format(kind, name, database) for name in names)
    return labels


def _without_expired(comparison, bucket, counts_after, now):
    # type: (Comparison, Bucket, CountsByPlace, float) -> Bucket
    """Return a baseline's bucket without the series that have lost values and were due to. now: microseconds.

    The comparison gets them as expired if all of their shards were due, and otherwise as skipped.
    """
    counts = dict(bucket["counts"])
    for series, (first_expiry, last_expiry) in sorted(bucket.get("expiry", {}).items()):
        if now < first_expiry:
            continue
        place = _place(bucket, series)
        before = counts.get(series, {})
        after = counts_after.get(place, {})
        has_lost_values = any(after.get(column, 0) < before[column] for column in before)
        if not has_lost_values:
            continue

        del counts[series]
        if last_expiry <= now:
            comparison.expired_values += sum(before.values())
        else:
            for column in sorted(before):
                where = _describe(place, column)
                comparison.skipped.append(Remark(where + u": some of its shards have expired", [u"expired|" + where]))
    return dict(bucket, counts=counts)


def _compare_counts(comparison, before, counts_after):
    # type: (Comparison, Content, CountsByPlace) -> set[Place]
    """Report a lost series once and other losses by column, and return the places of the series that remain."""
    rows = rows_of(before)
    series_before = {(database, series) for database in rows for series in rows[database]}
    series_after = {(database, series) for database, _start, _end, series in counts_after}
    gone = series_before - series_after
    for database, series in sorted(gone):
        template = u'Database "{0}", series "{1}": {2} before, none after'
        sentence = template.format(database, series, plural(rows[database][series], "row"))
        comparison.differences.append(Remark(sentence, [u"series|{0}|{1}".format(database, series)]))

    places = set()
    for bucket, series, column, number_before in _each_count(before):
        if (bucket["database"], series) in gone:
            continue
        place = _place(bucket, series)
        places.add(place)
        number_after = counts_after.get(place, {}).get(column, 0)
        comparison.counts(_describe(place, column), number_before, number_after)
    return places


def _describe(place, column):
    # type: (Place, str) -> str
    """Name a column of a series in a bucket, for a message."""
    database, start, end, series = place
    since = u"" if start is None else u"times from {0} and ".format(_format_time(start))
    template = u'Database "{0}", series "{1}", column "{2}", {3}before {4}'
    return template.format(database, series, column, since, _format_time(end))


def _format_time(moment):
    # type: (int) -> str
    return format_time(moment * NANOSECONDS_PER_MICROSECOND)


def _place(bucket, series):
    # type: (Bucket, str) -> Place
    return bucket["database"], bucket["start"], bucket["end"], series


def _each_count(content):
    # type: (Content) -> t.Iterator[tuple[Bucket, str, str, int]]
    """Yield bucket, series, column and number of values, sorted by name within each bucket."""
    for bucket in content["buckets"]:
        for series in sorted(bucket["counts"]):
            for column in sorted(bucket["counts"][series]):
                yield bucket, series, column, bucket["counts"][series][column]
