# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describes the metadata of InfluxDB 1.x and of 2.x in the same terms, so that the two can be compared.

Each side yields pairs of a name, as messages show it, and a definition. A correct conversion has every pair of 1.x:
each retention policy, each default policy, the time range of each shard, and the login of each user.

Left out are the database _internal, databases without a policy, deleted shard groups, users without a privilege on any
other database, and what 2.x cannot express, such as continuous queries, subscriptions and the admin flag.
The definition of a login holds a password hash, so only names may reach a message.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

# pylint: disable=unknown-option-value,use-yield-from  # Python 2.7 has no yield from, and older pylint lacks the rule

import collections

from ansible.module_utils.common.text.converters import to_bytes

from ... import _annotations as t  # noqa: F401
from ..api.metadata import INTERNAL
from ..formats import meta_file
from . import store

ACTIONS = {"READ": ("read",), "WRITE": ("write",), "ALL PRIVILEGES": ("read", "write")}
"""The actions of 2.x that each privilege of 1.x stands for."""

POLICY = 'Retention policy "{1}" of database "{0}"'
"""Defined by a Retention."""
DEFAULT = 'The default policy of database "{0}"'
"""Defined by the name of the policy."""
BOUNDS = "The time range of shard {0}"
"""Defined by ShardBounds."""
LOGIN = 'The login of user "{0}"'
"""Defined by a Login."""

Retention = collections.namedtuple("Retention", ["duration_ns", "shard_group_duration_ns"])
"""A duration of 0 is infinite."""
ShardBounds = collections.namedtuple("ShardBounds", ["database", "policy", "start_ns", "end_ns"])
Login = collections.namedtuple("Login", ["password_hash", "readable", "writable"])
"""readable, writable: sorted names of databases."""


def is_named_by(template, name):
    # type: (str, str) -> bool
    """Return whether a name was made from a template, such as LOGIN."""
    prefix = template.partition("{")[0]
    return name.startswith(prefix)


def converted_databases(metastore):
    # type: (dict[str, t.Any]) -> list[dict[str, t.Any]]
    """Return the databases of a parsed meta.db that get buckets."""
    return [
        database
        for database in metastore["databases"]
        if database["name"] != INTERNAL and database["retention_policies"]
    ]


def grants(metastore):
    # type: (dict[str, t.Any]) -> dict[str, dict[str, str]]
    """Return each user's privilege on each database that gets buckets. An administrator has all privileges."""
    all_privileges = {database["name"]: "ALL PRIVILEGES" for database in converted_databases(metastore)}
    by_user = {}
    for user in metastore["users"]:
        if user["admin"]:
            by_user[user["name"]] = all_privileges
        else:
            by_user[user["name"]] = {
                database: privilege
                for database, privilege in user["grants"].items()
                if database in all_privileges and privilege in ACTIONS
            }
    return by_user


def portable_v1(meta_db):
    # type: (bytes) -> t.Iterator[tuple[str, t.Any]]
    """Yield the name and the definition of everything in a meta.db that 2.x can express too."""
    metastore = meta_file.parse_metastore(meta_db)
    password_hashes = meta_file.password_hashes(meta_db)

    for database in converted_databases(metastore):
        for policy in database["retention_policies"]:
            is_default = policy["name"] == database["default_policy"]
            for name, definition in _policy_definitions(database["name"], policy["name"], policy, is_default):
                yield name, definition

    for user, privileges in grants(metastore).items():
        if not privileges:  # influxd upgrade skips such a user
            continue
        access = set()
        for database_name, privilege in privileges.items():
            for action in ACTIONS[privilege]:
                access.add((database_name, action))
        yield LOGIN.format(user), _login(to_bytes(password_hashes[user]), access)


def portable_v2(metadata):
    # type: (store.Store) -> t.Iterator[tuple[str, t.Any]]
    """Yield the name and the definition of everything in a bolt file that 1.x can express too.

    A DBRP mapping whose bucket exists stands for a retention policy, and a v1 authorization for a user.
    """
    policies = metadata.policies()
    default_mapping_ids = set(metadata.root.get(store.DEFAULT_MAPPINGS, {}).values())

    mapped_buckets = []
    for mapping_id, mapping in metadata.each(store.MAPPINGS):
        bucket_id = mapping["bucketID"]
        database = mapping["database"]
        mapped_buckets.append((bucket_id, database))
        if bucket_id not in policies:
            continue
        policy = policies[bucket_id]
        is_default = to_bytes(mapping_id) in default_mapping_ids
        for name, definition in _policy_definitions(database, mapping["retention_policy"], policy, is_default):
            yield name, definition

    for name, login in logins(metadata, mapped_buckets):
        yield name, login


def logins(metadata, mapped_buckets):
    # type: (store.Store, t.Iterable[tuple[str, str]]) -> t.Iterator[tuple[str, Login]]
    """Yield the name and the Login of each v1 authorization that is active, unless its owner is inactive or deleted.

    mapped_buckets: pairs of a bucket's id and its database. Access to a database means access to all of its buckets.
    """
    databases_by_bucket = collections.defaultdict(list)  # type: dict[str, list[str]]
    bucket_counts = collections.defaultdict(int)  # type: dict[str, int]
    for bucket_id, database in mapped_buckets:
        databases_by_bucket[bucket_id].append(database)
        bucket_counts[database] += 1

    active_users = {user_id for user_id, user in metadata.each(store.USERS) if user.get("status") != "inactive"}
    for authorization_id, authorization in metadata.each(store.V1_USERS):
        if authorization["status"] != "active":
            continue
        owner_id = authorization.get("userID")
        if owner_id is not None and owner_id not in active_users:
            continue
        access = _database_access(authorization, databases_by_bucket, bucket_counts)
        password_hash = metadata.root.get(store.V1_PASSWORDS, {}).get(to_bytes(authorization_id))
        user_name = authorization["token"]
        yield LOGIN.format(user_name), _login(password_hash, access)


def _database_access(authorization, databases_by_bucket, bucket_counts):
    # type: (dict[str, t.Any], dict[str, list[str]], dict[str, int]) -> set[tuple[str, str]]
    """Return each (database, action) for which an authorization names all buckets of the database by their ids."""
    bucket_access = set()
    for permission in authorization.get("permissions") or ():
        resource = permission["resource"]
        if resource["type"] == "buckets":
            bucket_access.add((resource.get("id"), permission["action"]))

    permitted_counts = collections.defaultdict(int)  # type: dict[tuple[str, str], int]
    for bucket_id, action in bucket_access:
        for database in databases_by_bucket.get(bucket_id, ()):
            permitted_counts[database, action] += 1

    return {
        (database, action) for (database, action), count in permitted_counts.items() if count == bucket_counts[database]
    }


def _policy_definitions(database, policy_name, policy, is_default):
    # type: (str, str, dict[str, t.Any], bool) -> t.Iterator[tuple[str, t.Any]]
    """Yield a policy's retention, that it is the default if it is, and the time range of each of its shards."""
    yield POLICY.format(database, policy_name), Retention(policy["duration_ns"], policy["shard_group_duration_ns"])
    if is_default:
        yield DEFAULT.format(database), policy_name
    for group in policy["shard_groups"]:
        if group["deleted_ns"] is not None:
            continue
        for shard_id in group["shards"]:
            yield BOUNDS.format(shard_id), ShardBounds(database, policy_name, group["start_ns"], group["end_ns"])


def _login(password_hash, access):
    # type: (t.Optional[bytes], set[tuple[str, str]]) -> Login
    """Return the Login for a set of (database, action)."""
    readable = sorted(database for database, action in access if action == "read")
    writable = sorted(database for database, action in access if action == "write")
    return Login(password_hash, readable, writable)
