# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Takes the fingerprint of an InfluxDB 0.10 to 1.x server by query, and compares it with a baseline."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import hashlib
import json

from ansible.module_utils.common.text.converters import container_to_text, to_bytes

from ..._errors import FleetError
from ..._text import plural
from ..api.metadata import INTERNAL, NAMES_KEPT_SINCE, read_metadata, read_shards, version_tuple
from ..api.timestamps import BILLION, format_time, parse_time
from .buckets import LAST_TIME, describe, expired
from .comparison import Comparison, check_options, uncovered
from .digests import Digests, outcomes
from .fingerprint_counts import Contents, compare_counts, recount_bucket, shard_groups, take_counts
from .fingerprint_samples import sample_differences, sampled, take_samples
from .fingerprint_series import compare_series, count_series, expiring_series, take_series
from .fingerprint_values import read_values, unread_values, unreadable_measurements
from .metadata_diff import metadata_additions, metadata_differences

try:
    from typing import Any, Dict  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SCHEMA = 1
LEVELS = ("metadata", "series", "points")


def fingerprint(params, client, clock):
    # type: (Dict[str, Any], Any, Any) -> Dict[str, Any]
    """Return the result of influxdb_fingerprint. clock: seconds since 1970."""
    check_options(params)
    # Python 2.7 passes bytes, which do not compare equal to the server's text.
    params = container_to_text(params)
    baseline, started = params["baseline"], clock()
    if baseline is None:
        taken = take(client, params, started)
        if params["samples"]:
            taken["samples"] = list(take_samples(client, taken["buckets"], params["samples"], taken["until"]))
        result = dict(Comparison(taken["skipped"]).result(0), equal=None, expired_buckets=0)
    else:
        check_baseline(baseline)
        taken = take_again(client, baseline, started)
        if "samples" in baseline:
            taken["samples"] = [
                sampled(client, one, baseline["until"]) for one in baseline["samples"] if not expired(one, started)
            ]
        result = compare(params, taken, clock(), tuple(version_tuple(client.ping()["version"])) < NAMES_KEPT_SINCE)
    return dict(result, fingerprint=taken, seconds=round(clock() - started, 3))


def take(client, params, now):
    # type: (Any, Dict[str, Any], float) -> Dict[str, Any]
    """Take a first fingerprint."""
    level, wanted = params["level"], params["databases"]
    until = format_time(parse_time(params["until"]) if params["until"] else int(now * 1000000) * 1000)
    metadata = read_user_metadata(client)
    metadata["databases"] = [database for database in metadata["databases"] if not wanted or database["name"] in wanted]
    found = {"until": until, "metadata": metadata, "buckets": [], "series": {}, "skipped": []}  # type: Dict[str, Any]
    parts = len(metadata["databases"])
    if level == "points":
        parts = _take_points(client, params, found)
    if level == "series":
        found["series"], found["skipped"] = take_series(client, metadata["databases"], params["row_budget"] or None)
        found["expiring"] = expiring_series(client, shard_groups(read_shards(client), LAST_TIME), found["series"], now)
    missing = set(wanted or []) - {database["name"] for database in metadata["databases"]}
    found["skipped"] += [
        u'Database "{0}": the server has no such user database'.format(name) for name in sorted(missing)
    ]
    return _finished(found, level, now, parts)


def _take_points(client, params, found):
    # type: (Any, Dict[str, Any], Dict[str, Any]) -> int
    """Add counts and digests to found, and return the number of shard groups."""
    found["all_times"] = bool(params.get("values")) and not params["until"]
    shards = [
        shard for shard in read_shards(client) if not params["databases"] or shard["database"] in params["databases"]
    ]
    contents, ends = Contents(client), _ends(found)
    found["buckets"], found["skipped"] = take_counts(client, contents, shards, ends, params["row_budget"] or None)
    if params.get("values"):
        digests = Digests()
        read_values(client, digests, found["buckets"], found, (contents.earliest, ends))
        # Retention may remove a shard group between counting and reading it.
        remaining = [dict(group, counts=None) for group in shard_groups(read_shards(client), ends)]
        buckets = [one for one in found["buckets"] if one["expiry"] is None or dict(one, counts=None) in remaining]
        found["skipped"] += unread_values(digests, buckets) + unreadable_measurements(client, buckets)
        found["digests"] = digests.pack()
    return len(shard_groups(shards, ends))


def _ends(taken):
    # type: (Dict[str, Any]) -> int
    return LAST_TIME if taken.get("all_times") else parse_time(taken["until"])


def take_again(client, baseline, now):
    # type: (Any, Dict[str, Any], float) -> Dict[str, Any]
    """Take a fingerprint of exactly what the baseline covers."""
    digests = Digests(Digests.unpack(baseline["digests"])) if "digests" in baseline else None
    metadata = read_user_metadata(client)
    policies = {(db["name"], policy["name"]) for db in metadata["databases"] for policy in db["retention_policies"]}
    contents, ends = Contents(client), _ends(baseline)
    found = {
        key: baseline[key] for key in ("until", "all_times", "skipped", "expiring") if key in baseline
    }  # type: Dict[str, Any]
    found.update(metadata=metadata, buckets=[])
    for bucket in baseline["buckets"]:
        exists = (bucket["database"], bucket["policy"]) in policies and not expired(bucket, now)
        found["buckets"].append(dict(bucket, counts=recount_bucket(client, contents, bucket, ends) if exists else {}))
    found["series"] = {
        db["name"]: count_series(client, db) for db in metadata["databases"] if db["name"] in baseline["series"]
    }
    if digests is not None:
        read_values(client, digests, found["buckets"], baseline, (contents.earliest, ends))
        found["digests"] = digests.pack()
    return _finished(found, baseline["level"], now, baseline["totals"].get("buckets", 0))


def compare(params, after, now, blanks_hidden):
    # type: (Dict[str, Any], Dict[str, Any], float, bool) -> Dict[str, Any]
    """Compare the baseline in params with the fingerprint that take_again() returned for it."""
    before = params["baseline"]
    totals, part = before["totals"], "database" if before["level"] == "series" else "shard group"
    comparison = Comparison(
        before.get("skipped") or uncovered(totals.get("covered", 0), totals.get("buckets", 0), part)
    )
    comparison.additions = metadata_additions(before["metadata"], after["metadata"])
    if params["compare_metadata"]:
        comparison.differences = metadata_differences(before["metadata"], after["metadata"])
    gone = sum(expired(bucket, now) for bucket in before["buckets"])
    if gone:
        comparison.notes.append(u"{0} expired by retention policy".format(plural(gone, "shard group")))
    comparable = compare_counts(comparison, before, after, now, blanks_hidden)
    if "digests" in before:
        for outcome in outcomes(Digests.unpack(before["digests"]), Digests.unpack(after["digests"])):
            if outcome.place in comparable:
                comparison.digest(describe(outcome.place, outcome.field), outcome)
    elif before["level"] == "points":
        comparison.notes.append(u"The baseline holds only counts, for times before {0}".format(before["until"]))
    compare_series(comparison, before, after, now)
    comparison.differences.extend(sample_differences(before.get("samples", []), after.get("samples", []), now))
    return dict(comparison.result(params["max_differences"]), expired_buckets=gone)


def check_baseline(baseline):
    # type: (Dict[str, Any]) -> None
    complete = all(key in baseline for key in ("until", "metadata", "buckets", "series", "totals"))
    if not complete or baseline.get("schema") != SCHEMA or baseline.get("level") not in LEVELS:
        raise FleetError(
            "The baseline is not a fingerprint of schema {0}".format(SCHEMA),
            "what this module returned as fingerprint",
            "pass it unchanged, or take a new one before the change",
        )


def read_user_metadata(client):
    # type: (Any) -> Dict[str, Any]
    """Return the metadata without the _internal database."""
    metadata = read_metadata(client)
    return dict(metadata, databases=[db for db in metadata["databases"] if db["name"] != INTERNAL])


def _finished(found, level, now, parts):
    # type: (Dict[str, Any], str, float, int) -> Dict[str, Any]
    """Complete a fingerprint. parts: the total number of shard groups, or of databases at the level series."""
    body = dict(found, schema=SCHEMA, level=level)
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
    """Return the totals that the level covers."""
    if level == "points":
        counts = [
            (b["database"], name, sum(b["counts"][name].values())) for b in found["buckets"] for name in b["counts"]
        ]
        objects, covered = "values", found["buckets"]
    elif level == "series":
        counts = [(database, name, one[name]) for database, one in found["series"].items() for name in one]
        objects, covered = "series", found["series"]
    else:
        return {}
    return {
        "measurements": len({count[:2] for count in counts}),
        objects: sum(count[2] for count in counts),
        "buckets": parts,
        "covered": len(covered),
    }
