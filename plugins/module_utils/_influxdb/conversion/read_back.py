# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares what the API of a converted server shows with the metadata of 1.x, by meaning.

A retention policy is a mapping of its names to a bucket with its durations, in whole seconds. A user is an active v1
authorization with the same rights on all buckets of a database, and no others. Each side becomes a text by name.

A difference is excused as a client's edit only if the bolt file's records of it have changed since the conversion wrote
them. Without the copy of that first file, none is excused.
The API shows no passwords: the verification compares their hashes in the files.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host.paths import os_path, path_text
from ..api.metadata import INTERNAL
from ..api.timestamps import BILLION
from ..formats import meta_file
from ..v2 import metastore, store
from ..v2.api2 import Api2
from . import conversion, losses


def of_conversion(params):
    # type: (dict[str, t.Any]) -> list[str]
    """Return the differences for the options of influxdb2_change_info. Raises FleetError if one side cannot be read."""
    backup_dir = os_path(params["backup_dir"])
    record = conversion.read_record(backup_dir)
    if not record:
        raise FleetError("{0} has no record of a conversion".format(path_text(backup_dir)))
    source = meta_file.load(os.path.join(os_path(record["old"]["meta"]), "meta.db"))
    connection = dict(
        params["read_back"], token=params["token"], bolt_path=params["bolt_path"], username=None, password=None
    )
    api = Api2(connection)
    expected = defined(source)
    shown = served(api.objects(store.BUCKETS), api.objects(store.MAPPINGS), api.objects(store.V1_USERS))
    names = differing(expected, shown)
    if names:
        edited = _edited_by_clients(os_path(params["bolt_path"]), backup_dir)
        names = [name for name in names if name not in edited]
    return ["{0}: {1} -> {2}".format(name, expected.get(name, "absent"), shown.get(name, "absent")) for name in names]


def _edited_by_clients(bolt_path, backup_dir):
    # type: (str, str) -> list[str]
    """Return the names whose meaning in the bolt file has changed since the conversion; none if that is unknown."""
    first = losses.first_store(backup_dir, (store.BUCKETS, store.MAPPINGS, store.V1_USERS, store.DEFAULT_MAPPINGS))
    if not first:
        return []
    current = store.Store(bolt_path)
    return differing(stored(first), stored(current), with_new_defaults=True)


def differing(expected, shown, with_new_defaults=False):
    # type: (dict[str, str], dict[str, str], bool) -> list[str]
    """Return the names whose meaning differs. A default policy that only shown has counts if with_new_defaults."""
    names = []
    for name in sorted(set(expected).union(shown)):
        # 2.x gives a default policy also to a database that had none.
        is_new_default = name not in expected and metastore.is_named_by(metastore.DEFAULT, name)
        if is_new_default and not with_new_defaults:
            continue
        if expected.get(name) != shown.get(name):
            names.append(name)
    return names


def defined(source):
    # type: (dict[str, t.Any]) -> dict[str, str]
    """Return the meaning of a parsed meta.db, by the names in messages."""
    meaning = {}
    for database in source["databases"]:
        if database["name"] == INTERNAL:
            continue
        for policy in database["retention_policies"]:
            retention = _retention(_seconds(policy["duration_ns"]), _seconds(policy["shard_group_duration_ns"]))
            meaning[metastore.POLICY.format(database["name"], policy["name"])] = retention
            if policy["name"] == database["default_policy"]:
                meaning[metastore.DEFAULT.format(database["name"])] = policy["name"]
    for user, privileges in metastore.grants(source).items():
        rights = []
        for database_name, privilege in privileges.items():
            rights += [(action, database_name) for action in metastore.ACTIONS[privilege]]
        if rights:
            meaning[metastore.LOGIN.format(user)] = _rights(rights)
    return meaning


def served(buckets, mappings, authorizations):
    # type: (list[dict[str, t.Any]], list[dict[str, t.Any]], list[dict[str, t.Any]]) -> dict[str, str]
    """Return the meaning of the lists of the API."""
    retentions = {}
    for bucket in buckets:
        rules = bucket.get("retentionRules") or [{}]  # without a rule, both durations count as 0
        rule = rules[0]
        retentions[bucket["id"]] = _retention(rule.get("everySeconds", 0), rule.get("shardGroupDurationSeconds", 0))

    meaning = {}
    buckets_by_database = collections.defaultdict(set)  # type: dict[str, set[str]]
    for mapping in mappings:
        database = mapping["database"]
        policy = mapping["retention_policy"]
        buckets_by_database[database].add(mapping["bucketID"])
        meaning[metastore.POLICY.format(database, policy)] = retentions.get(mapping["bucketID"], "no bucket")
        if mapping.get("default"):
            meaning[metastore.DEFAULT.format(database)] = policy

    for authorization in authorizations:
        if authorization.get("status") == "active":
            rights = _granted(authorization, buckets_by_database)
            meaning[metastore.LOGIN.format(authorization["token"])] = _rights(rights)
    return meaning


def stored(metadata):
    # type: (store.Store) -> dict[str, str]
    """Return the meaning of a bolt file, by giving its records the form that they have in the API."""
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


def _granted(authorization, buckets_by_database):
    # type: (dict[str, t.Any], dict[str, set[str]]) -> list[tuple[str, str]]
    """Return (action, database) for each whole database, and (action, resource) for each permission that is left."""
    permissions = set()
    for permission in authorization.get("permissions") or ():
        resource = permission["resource"]
        subject = resource.get("id") or "all " + resource["type"]
        permissions.add((permission["action"], subject))

    rights = []
    covered = set()
    for database, bucket_ids in buckets_by_database.items():
        for action in ("read", "write"):
            needed = {(action, bucket_id) for bucket_id in bucket_ids}
            if needed <= permissions:
                rights.append((action, database))
                covered.update(needed)
    return rights + sorted(permissions - covered)


def _seconds(nanoseconds):
    # type: (int) -> int
    """Round to the nearest second."""
    return (nanoseconds + BILLION // 2) // BILLION


def _retention(duration, shard_duration):
    # type: (int, int) -> str
    return "{0} s, in shards of {1} s".format(duration, shard_duration)


def _rights(rights):
    # type: (list[tuple[str, str]]) -> str
    if not rights:
        return "no rights"
    return ", ".join("{0} {1}".format(action, subject) for action, subject in sorted(rights))
