# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares what the API of a converted server shows with the metadata of 1.x, by meaning.

A retention policy is a mapping of its names to a bucket with its durations. A user is an active v1 authorization with the same
rights on all buckets of a database, and no others. The API shows no passwords: the verification compares their hashes in the files.
A difference is a client's edit only if the bolt file's records of it have changed since the conversion wrote them.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os

from ..._errors import FleetError
from ..._host.paths import os_path, path_text
from ..api.metadata import INTERNAL
from ..api.timestamps import BILLION
from ..formats import meta_file
from ..v2 import metastore, store
from ..v2.api2 import Api2
from . import conversion, losses

try:
    from typing import Any, Dict, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

KINDS = (store.BUCKETS, store.MAPPINGS, store.V1_USERS)


def of_conversion(params):
    # type: (Dict[str, Any]) -> List[str]
    """Return the differences for the options of influxdb2_change_info. Raises FleetError if one side cannot be read."""
    backup_dir = os_path(params["backup_dir"])
    record = conversion.read_record(backup_dir)
    if not record:
        raise FleetError("{0} has no record of a conversion".format(path_text(backup_dir)))
    source = meta_file.load(os.path.join(os_path(record["old"]["meta"]), "meta.db"))
    api = Api2(
        dict(params["read_back"], token=params["token"], bolt_path=params["bolt_path"], username=None, password=None)
    )
    expected = defined(source)
    shown = served(*[api.objects(kind) for kind in KINDS])
    names = differing(expected, shown)
    if names:
        first = losses.first_store(backup_dir, KINDS + (store.DEFAULT_MAPPINGS,))
        if first:
            now = store.Store(os_path(params["bolt_path"]))
            edited = differing(stored(first), stored(now), with_new_defaults=True)
            names = [name for name in names if name not in edited]
    return ["{0}: {1} -> {2}".format(name, expected.get(name, "absent"), shown.get(name, "absent")) for name in names]


def differing(expected, shown, with_new_defaults=False):
    # type: (Dict[str, str], Dict[str, str], bool) -> List[str]
    """Return the names whose meaning differs. 2.x gives a default policy also to a database that had none."""
    names = set(expected).union(shown)
    if not with_new_defaults:
        names = {name for name in names if name in expected or not name.startswith(metastore.DEFAULT.partition("{")[0])}
    return sorted(name for name in names if expected.get(name) != shown.get(name))


def defined(source):
    # type: (Dict[str, Any]) -> Dict[str, str]
    """Return the meaning of a parsed meta.db, by the names in messages."""
    meaning = {}
    for database in source["databases"]:
        if database["name"] == INTERNAL:
            continue
        for policy in database["retention_policies"]:
            durations = _seconds(policy["duration_ns"]), _seconds(policy["shard_group_duration_ns"])
            meaning[metastore.POLICY.format(database["name"], policy["name"])] = _retention(*durations)
            if policy["name"] == database["default_policy"]:
                meaning[metastore.DEFAULT.format(database["name"])] = policy["name"]
    for user, privileges in metastore.grants(source).items():
        rights = [(action, database) for database in privileges for action in metastore.ACTIONS[privileges[database]]]
        if rights:
            meaning[metastore.LOGIN.format(user)] = _rights(rights)
    return meaning


def served(buckets, mappings, authorizations):
    # type: (List[Dict[str, Any]], List[Dict[str, Any]], List[Dict[str, Any]]) -> Dict[str, str]
    """Return the meaning of the lists of the API."""
    retention = {}
    for bucket in buckets:
        rule = (bucket.get("retentionRules") or [{}])[0]
        retention[bucket["id"]] = _retention(rule.get("everySeconds", 0), rule.get("shardGroupDurationSeconds", 0))
    meaning = {}
    databases = collections.defaultdict(set)  # type: Dict[str, Any]
    for mapping in mappings:
        database, policy = mapping["database"], mapping["retention_policy"]
        databases[database].add(mapping["bucketID"])
        meaning[metastore.POLICY.format(database, policy)] = retention.get(mapping["bucketID"], "no bucket")
        if mapping.get("default"):
            meaning[metastore.DEFAULT.format(database)] = policy
    for authorization in authorizations:
        if authorization.get("status") == "active":
            meaning[metastore.LOGIN.format(authorization["token"])] = _rights(_granted(authorization, databases))
    return meaning


def stored(metadata):
    # type: (store.Store) -> Dict[str, str]
    """Return the meaning of a bolt file."""
    buckets = []
    for key, bucket in metadata.each(store.BUCKETS):
        rule = {
            "everySeconds": _seconds(bucket.get("retentionPeriod", 0)),
            "shardGroupDurationSeconds": _seconds(bucket.get("shardGroupDuration", 0)),
        }
        buckets.append({"id": key, "retentionRules": [rule]})
    defaults = {key.decode("ascii") for key in metadata.root.get(store.DEFAULT_MAPPINGS, {}).values()}
    mappings = [dict(mapping, default=key in defaults) for key, mapping in metadata.each(store.MAPPINGS)]
    return served(buckets, mappings, list(metadata.records(store.V1_USERS).values()))


def _granted(authorization, databases):
    # type: (Dict[str, Any], Dict[str, Any]) -> List[Tuple[str, str]]
    """Return an authorization's actions on whole databases, and by resource those that make up none."""
    permissions = set()
    for permission in authorization.get("permissions") or ():
        resource = permission["resource"]
        permissions.add((permission["action"], resource.get("id") or "all " + resource["type"]))
    rights, covered = [], set()
    for database, bucket_ids in databases.items():
        for action in ("read", "write"):
            needed = {(action, bucket_id) for bucket_id in bucket_ids}
            if needed <= permissions:
                rights.append((action, database))
                covered.update(needed)
    return rights + sorted(permissions - covered)


def _seconds(nanoseconds):
    # type: (int) -> int
    return (nanoseconds + BILLION // 2) // BILLION


def _retention(duration, shard_duration):
    # type: (int, int) -> str
    return "{0} s, in shards of {1} s".format(duration, shard_duration)


def _rights(rights):
    # type: (List[Tuple[str, str]]) -> str
    return ", ".join("{0} {1}".format(action, subject) for action, subject in sorted(rights)) or "no rights"
