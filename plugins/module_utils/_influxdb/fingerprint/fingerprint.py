# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Takes the fingerprint of an InfluxDB 0.10 to 1.x server by query, and compares it with a baseline.

Every level has the metadata. The level series adds the number of series of each measurement. The level points instead
adds the number of values of each field in each shard group and, with the option values, digests of those values.
With a baseline, the server is queried again for what the baseline covers, whatever the other options select.

What is gone or changed is a difference. What clients have added, or retention has removed, is not. What could not be
compared is listed as such. Only what queries return is seen, never the files, and _internal is left out.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import hashlib
import json

from ansible.module_utils.common.text.converters import container_to_text, to_bytes

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._text import plural
from ..._version_rules.influxdb import RESTART_HIDES_NAMES
from ..api.metadata import INTERNAL, read_metadata, read_shards, version_tuple
from ..api.timestamps import BILLION, LAST_TIME, format_time, parse_time
from .buckets import describe, expired
from .comparison import Comparison, check_options, uncovered
from .contents import Contents
from .digests import Digests, outcomes
from .fingerprint_counts import compare_counts, recount_bucket, shard_groups, take_counts
from .fingerprint_samples import sample_differences, take_samples, with_checksum
from .fingerprint_series import compare_series, count_series, expiring_series, take_series
from .fingerprint_values import read_values, unread_values, unreadable_measurements
from .metadata_diff import metadata_additions, metadata_differences

SCHEMA = 1
LEVELS = ("metadata", "series", "points")


def fingerprint(params, client, clock):
    # type: (dict[str, t.Any], t.Any, t.Callable[[], float]) -> dict[str, t.Any]
    """Return the result of influxdb_fingerprint. clock: seconds since 1970."""
    check_options(params)
    # Python 2.7 passes bytes, which do not compare equal to the server's text.
    params = container_to_text(params)
    baseline = params["baseline"]
    started = clock()
    if baseline is None:
        taken = take(client, params, started)
        if params["samples"]:
            taken["samples"] = list(take_samples(client, taken["buckets"], params["samples"], taken["until"]))
        result = dict(Comparison(taken["skipped"]).result(0), equal=None, expired_buckets=0)
    else:
        check_baseline(baseline)
        taken = take_again(client, baseline, started)
        if "samples" in baseline:
            unexpired = [sample for sample in baseline["samples"] if not expired(sample, started)]
            taken["samples"] = [with_checksum(client, sample, baseline["until"]) for sample in unexpired]
        finished = clock()
        blanks_hidden = RESTART_HIDES_NAMES.applies_to(version_tuple(client.ping()["version"]))
        result = compare(params, taken, finished, blanks_hidden)
    return dict(result, fingerprint=taken, seconds=round(clock() - started, 3))


def take(client, params, now):
    # type: (t.Any, dict[str, t.Any], float) -> dict[str, t.Any]
    """Take a first fingerprint."""
    if params["until"]:
        until = format_time(parse_time(params["until"]))
    else:
        microseconds = int(now * 1000000)
        until = format_time(microseconds * 1000)
    metadata = read_user_metadata(client)
    if params["databases"]:
        metadata["databases"] = [entry for entry in metadata["databases"] if entry["name"] in params["databases"]]
    taken = {"until": until, "metadata": metadata, "buckets": [], "series": {}, "skipped": []}  # type: dict[str, t.Any]

    level = params["level"]
    if level == "points":
        parts = _take_points(client, params, taken)
    else:
        parts = len(metadata["databases"])
    if level == "series":
        _take_series(client, params, taken, now)

    present = {database["name"] for database in metadata["databases"]}
    for name in sorted(set(params["databases"] or []) - present):
        taken["skipped"].append(u'Database "{0}": the server has no such user database'.format(name))
    return _completed(taken, level, now, parts)


def _take_series(client, params, taken, now):
    # type: (t.Any, dict[str, t.Any], dict[str, t.Any], float) -> None
    """Add the numbers of series to a fingerprint."""
    budget = params["row_budget"] or None
    shards = read_shards(client)
    taken["series"], taken["skipped"] = take_series(client, taken["metadata"]["databases"], shards, budget)
    groups = shard_groups(shards, LAST_TIME)
    taken["expiring"] = expiring_series(client, groups, taken["series"], now)


def _take_points(client, params, taken):
    # type: (t.Any, dict[str, t.Any], dict[str, t.Any]) -> int
    """Add counts and, if requested, digests to a fingerprint. Return the number of shard groups, counted or not."""
    taken["all_times"] = bool(params.get("values")) and not params["until"]
    end = _end_of(taken)
    shards = read_shards(client)
    if params["databases"]:
        shards = [shard for shard in shards if shard["database"] in params["databases"]]
    contents = Contents(client)
    budget = params["row_budget"] or None
    taken["buckets"], taken["skipped"] = take_counts(client, contents, shards, end, budget)
    if params.get("values"):
        digests = Digests()
        read_values(client, digests, taken["buckets"], taken, contents, end)
        # Retention may remove a shard group between counting and reading it.
        remaining = _without_removed(client, taken["buckets"], end)
        taken["skipped"] += unread_values(digests, remaining)
        taken["skipped"] += unreadable_measurements(client, remaining)
        taken["digests"] = digests.pack()
    return len(shard_groups(shards, end))


def _without_removed(client, buckets, end):
    # type: (t.Any, list[dict[str, t.Any]], int) -> list[dict[str, t.Any]]
    """Return the buckets that never expire, or whose shard group the server still lists."""
    groups = shard_groups(read_shards(client), end)
    remaining = []
    for bucket in buckets:
        group = dict(bucket)
        del group["counts"]
        if bucket["expiry"] is None or group in groups:
            remaining.append(bucket)
    return remaining


def _end_of(taken):
    # type: (dict[str, t.Any]) -> int
    """Return the time before which a fingerprint covers values."""
    return LAST_TIME if taken.get("all_times") else parse_time(taken["until"])


def take_again(client, baseline, now):
    # type: (t.Any, dict[str, t.Any], float) -> dict[str, t.Any]
    """Take a fingerprint of exactly what the baseline covers."""
    digests = None
    if "digests" in baseline:
        digests = Digests(baseline=Digests.unpack(baseline["digests"]))
    metadata = read_user_metadata(client)
    contents = Contents(client)
    end = _end_of(baseline)

    taken = {}  # type: dict[str, t.Any]
    for key in ("until", "all_times", "skipped", "expiring"):
        if key in baseline:
            taken[key] = baseline[key]
    taken["metadata"] = metadata
    taken["buckets"] = []
    policies = set()
    for database in metadata["databases"]:
        for policy in database["retention_policies"]:
            policies.add((database["name"], policy["name"]))
    for bucket in baseline["buckets"]:
        counts = {}
        if (bucket["database"], bucket["policy"]) in policies and not expired(bucket, now):
            counts = recount_bucket(client, contents, bucket, end)
        taken["buckets"].append(dict(bucket, counts=counts))

    taken["series"] = {}
    shards = []
    if baseline["series"]:
        shards = read_shards(client)
    for database in metadata["databases"]:
        if database["name"] in baseline["series"]:
            taken["series"][database["name"]] = count_series(client, database, shards)

    if digests is not None:
        read_values(client, digests, taken["buckets"], baseline, contents, end)
        taken["digests"] = digests.pack()
    return _completed(taken, baseline["level"], now, baseline["totals"].get("buckets", 0))


def compare(params, after, now, blanks_hidden):
    # type: (dict[str, t.Any], dict[str, t.Any], float, bool) -> dict[str, t.Any]
    """Compare the baseline in params with the fingerprint that take_again() returned for it.

    blanks_hidden: as for compare_counts().
    """
    before = params["baseline"]
    comparison = Comparison(_not_covered(before))
    comparison.additions = metadata_additions(before["metadata"], after["metadata"])
    if params["compare_metadata"]:
        comparison.differences += metadata_differences(before["metadata"], after["metadata"])

    expired_buckets = [bucket for bucket in before["buckets"] if expired(bucket, now)]
    if expired_buckets:
        comparison.notes.append(u"{0} expired by retention policy".format(plural(len(expired_buckets), "shard group")))
    comparable = compare_counts(comparison, before, after, now, blanks_hidden)
    if "digests" in before:
        for outcome in outcomes(Digests.unpack(before["digests"]), Digests.unpack(after["digests"])):
            if outcome.place in comparable:
                comparison.digest(describe(outcome.place, outcome.field), outcome)
    elif before["level"] == "points":
        comparison.notes.append(u"The baseline holds only counts, for times before {0}".format(before["until"]))

    compare_series(comparison, before, after, now)
    comparison.differences.extend(sample_differences(before.get("samples", []), after.get("samples", []), now))
    return dict(comparison.result(params["max_differences"]), expired_buckets=len(expired_buckets))


def _not_covered(baseline):
    # type: (dict[str, t.Any]) -> list[str]
    """Return what a baseline has left out: its own list, or else what its totals show."""
    if baseline.get("skipped"):
        return baseline["skipped"]
    totals = baseline["totals"]
    noun = "database" if baseline["level"] == "series" else "shard group"
    return uncovered(totals.get("covered", 0), totals.get("buckets", 0), noun)


def check_baseline(baseline):
    # type: (dict[str, t.Any]) -> None
    """Fail unless a baseline has the schema, the keys and a level of this module's fingerprints."""
    is_complete = all(key in baseline for key in ("until", "metadata", "buckets", "series", "totals"))
    if not is_complete or baseline.get("schema") != SCHEMA or baseline.get("level") not in LEVELS:
        raise FleetError(
            "The baseline is not a fingerprint of schema {0}".format(SCHEMA),
            "what this module returned as fingerprint",
            "pass it unchanged, or take a new one before the change",
        )


def read_user_metadata(client):
    # type: (t.Any) -> dict[str, t.Any]
    """Return the metadata without the _internal database."""
    metadata = read_metadata(client)
    user_databases = [database for database in metadata["databases"] if database["name"] != INTERNAL]
    return dict(metadata, databases=user_databases)


def _completed(taken, level, now, parts):
    # type: (dict[str, t.Any], str, float, int) -> dict[str, t.Any]
    """Return a fingerprint with its totals and its own checksum.

    parts: how many shard groups there were to cover, or how many databases at the level series.
    """
    body = dict(taken, schema=SCHEMA, level=level)
    text = json.dumps(body, sort_keys=True, separators=(",", ":"))
    totals = _metadata_totals(taken["metadata"])
    if level == "points":
        totals.update(_value_totals(taken["buckets"], parts))
    elif level == "series":
        totals.update(_series_totals(taken["series"], parts))
    return dict(
        body,
        taken_at=format_time(int(now) * BILLION),
        totals=totals,
        digest=hashlib.sha256(to_bytes(text)).hexdigest(),
    )


def _metadata_totals(metadata):
    # type: (dict[str, t.Any]) -> dict[str, int]
    databases = metadata["databases"]
    policies = sum(len(database["retention_policies"]) for database in databases)
    continuous_queries = sum(len(database["continuous_queries"]) for database in databases)
    subscriptions = sum(len(database["subscriptions"]) for database in databases)
    return {
        "databases": len(databases),
        "policies": policies,
        "users": len(metadata["users"]),
        "continuous_queries": continuous_queries,
        "subscriptions": subscriptions,
    }


def _value_totals(buckets, all_groups):
    # type: (list[dict[str, t.Any]], int) -> dict[str, int]
    measurements = set()
    values = 0
    for bucket in buckets:
        for measurement, by_field in bucket["counts"].items():
            measurements.add((bucket["database"], measurement))
            values += sum(by_field.values())
    return {"measurements": len(measurements), "values": values, "buckets": all_groups, "covered": len(buckets)}


def _series_totals(series_by_database, all_databases):
    # type: (dict[str, dict[str, int]], int) -> dict[str, int]
    measurements = 0
    series = 0
    for by_measurement in series_by_database.values():
        measurements += len(by_measurement)
        series += sum(by_measurement.values())
    return {
        "measurements": measurements,
        "series": series,
        "buckets": all_databases,
        "covered": len(series_by_database),
    }
