# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Converts the metadata of InfluxDB 1.x to that of 2.x, and carries shard groups back in a rollback.

influxd upgrade derives each shard group from its policy's current duration, which hides data, and it drops
administrators. So it gets a skeleton: databases, policies and users in a form that it converts well. complete() then
adds the true names, and the shard groups with their true bounds.

complete() fails unless the result has every policy, default policy, shard and login of 1.x, as v2/metastore.py defines
them. carried_back() takes from 2.x only the durations and shard groups of converted buckets, and the highest ids.
No function here reads or writes a file, so none can tell whether a shard's data exists.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from ansible.module_utils.common.text.converters import to_bytes, to_native

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, name_list
from ..formats import meta_file
from ..formats.protobuf import encode, fields, values_of, without_fields
from ..v2 import store
from ..v2.metastore import converted_databases, grants, portable_v1, portable_v2

PRIMARY_BUCKET = "default"
"""The setup of 2.x requires a bucket. It stays empty."""
DATABASE_INDEX = b"dbrpbyorganddbindexv1"
"""In the bolt file: the DBRP mappings by organization and database."""
FIXED_CHANGE_INDEX = 1

# The protobuf field numbers of a meta.db, as in the schema in formats/meta_file.py.
# Of the whole:
CHANGE_INDEX = 2
DATABASES = 5
USERS = 6
MAX_GROUP_ID = 8
MAX_SHARD_ID = 9
# Of a database, a policy and a user:
NAME = 1
# Of a database:
DEFAULT_POLICY = 2
POLICIES = 3
# Of a policy:
DURATION = 2
GROUP_DURATION = 3
GROUPS = 5
SUBSCRIPTIONS = 6
FUTURE_WRITE_LIMIT = 7
PAST_WRITE_LIMIT = 8
# Of a shard group:
GROUP_ID = 1
DELETED_AT = 4
# Of a user:
PASSWORD_HASH = 2
IS_ADMIN = 3
GRANTS = 4
# Of a grant:
GRANTED_DATABASE = 1
PRIVILEGE = 2

PolicyName = collections.namedtuple("PolicyName", ["database", "policy"])


# Names


def buckets_by_name(metastore):
    # type: (dict[str, t.Any]) -> dict[str, str]
    """Return the name of the bucket for each DATABASE/POLICY, and for each DATABASE that has a default policy."""
    by_policy = {"/".join(true_name): "/".join(alias) for true_name, alias in _aliases(metastore).items()}
    buckets = dict(by_policy)
    for database in converted_databases(metastore):
        default_policy = "{name}/{default_policy}".format(**database)
        if default_policy in by_policy:
            buckets[database["name"]] = by_policy[default_policy]
    return buckets


def _aliases(metastore):
    # type: (dict[str, t.Any]) -> dict[PolicyName, PolicyName]
    """Return the names that each policy has in the skeleton. Its bucket is named DATABASE/POLICY after them."""
    databases = converted_databases(metastore)
    # A bucket's name must not begin with an underscore.
    database_aliases = _valid_names([database["name"] for database in databases], underscore_prefix="v1")
    aliases = {}
    for database in databases:
        policy_names = [policy["name"] for policy in database["retention_policies"]]
        for policy_name, policy_alias in _valid_names(policy_names, underscore_prefix="").items():
            true_name = PolicyName(database["name"], policy_name)
            aliases[true_name] = PolicyName(database_aliases[database["name"]], policy_alias)
    return aliases


def _valid_names(names, underscore_prefix):
    # type: (list[str], str) -> dict[str, str]
    """Return for each name a distinct one that can be part of a bucket's name. A valid name stays as it is.

    Double quotes become single quotes, and underscore_prefix is put before a leading underscore.
    """
    aliases = {}
    taken = set(names)
    for name in names:
        alias = name.replace('"', "'")
        if name.startswith("_"):
            alias = underscore_prefix + alias
        if alias != name:
            while alias in taken:
                alias += "_"
        aliases[name] = alias
        taken.add(alias)
    return aliases


# The input of influxd upgrade


def skeleton(meta_db):
    # type: (bytes) -> bytes
    """Return the meta.db for influxd upgrade. New shard groups do not change it."""
    metastore = meta_file.parse_metastore(meta_db)
    policies = _encoded_policies(meta_db)
    password_hashes = meta_file.password_hashes(meta_db)
    aliases = _aliases(metastore)
    database_aliases = {true_name.database: to_bytes(alias.database) for true_name, alias in aliases.items()}

    databases = []
    for database in converted_databases(metastore):
        databases.append(_skeleton_database(database, database_aliases[database["name"]], aliases, policies))
    users = []
    for user, privileges in sorted(grants(metastore).items()):
        users.append(_skeleton_user(user, password_hashes[user], privileges, database_aliases))

    replacements = {
        DATABASES: databases,
        USERS: users,
        # The counters are fixed, because each new shard group raises them.
        CHANGE_INDEX: [FIXED_CHANGE_INDEX],
        MAX_GROUP_ID: [0],
        MAX_SHARD_ID: [0],
    }  # type: dict[int, list[t.Any]]
    return _with_fields(meta_db, replacements)


def _skeleton_database(database, database_alias, aliases, policies):
    # type: (dict[str, t.Any], bytes, dict[PolicyName, PolicyName], dict[PolicyName, bytes]) -> bytes
    """Encode a database under its aliases, without continuous queries, shard groups, subscriptions and write limits."""
    policy_aliases = {}
    bare_policies = []
    for policy_name in sorted(policy["name"] for policy in database["retention_policies"]):
        true_name = PolicyName(database["name"], policy_name)
        policy_aliases[policy_name] = to_bytes(aliases[true_name].policy)
        replacements = {
            NAME: [policy_aliases[policy_name]],
            GROUPS: [],
            SUBSCRIPTIONS: [],
            FUTURE_WRITE_LIMIT: [],
            PAST_WRITE_LIMIT: [],
        }  # type: dict[int, list[bytes]]
        bare_policies.append(_with_fields(policies[true_name], replacements))
    default_policy = policy_aliases.get(database["default_policy"], b"")
    return _message({NAME: [database_alias], DEFAULT_POLICY: [default_policy], POLICIES: bare_policies})


def _skeleton_user(name, password_hash, privileges, database_aliases):
    # type: (str, str, dict[str, str], dict[str, bytes]) -> bytes
    """Encode a user with these privileges, who is no administrator."""
    encoded_grants = []
    for database, privilege in sorted(privileges.items()):
        privilege_number = meta_file.PRIVILEGES.index(privilege)
        encoded_grants.append(_message({GRANTED_DATABASE: [database_aliases[database]], PRIVILEGE: [privilege_number]}))
    return _message(
        {NAME: [to_bytes(name)], PASSWORD_HASH: [to_bytes(password_hash)], IS_ADMIN: [0], GRANTS: encoded_grants}
    )


# The output of influxd upgrade


def complete(converted, meta_db):
    # type: (store.Store, bytes) -> dict[str, list[str]]
    """Give the result of influxd upgrade the true names and the shard groups of a meta.db, in memory.

    Return [database, policy] by the id of each bucket. Raises FleetError if the result lacks anything of 1.x.
    """
    aliases = _aliases(meta_file.parse_metastore(meta_db))
    true_names = {alias: true_name for true_name, alias in aliases.items()}
    buckets = {}
    for mapping_id, mapping in converted.each(store.MAPPINGS):
        true_name = true_names[PolicyName(mapping["database"], mapping["retention_policy"])]
        buckets[mapping["bucketID"]] = list(true_name)
        _rename_mapping(converted, mapping_id, mapping, true_name)
    converted.root[store.METASTORE][store.META_DB] = _with_shard_groups(converted.meta_db(), meta_db, buckets)

    expected = dict(portable_v1(meta_db))
    actual = dict(portable_v2(converted))
    lost = sorted(name for name in expected if actual.get(name) != expected[name])
    if lost:
        raise FleetError("The converted metadata lacks " + name_list(lost, 5))
    return buckets


def _rename_mapping(converted, mapping_id, mapping, true_name):
    # type: (store.Store, str, dict[str, t.Any], PolicyName) -> None
    """Rename a DBRP mapping, also in the two indexes whose keys hold its database."""
    renamed = dict(mapping, database=true_name.database, retention_policy=true_name.policy)
    converted.put(store.MAPPINGS, mapping_id, renamed)

    old_key = to_bytes(mapping["orgID"] + mapping["database"])
    new_key = to_bytes(mapping["orgID"] + true_name.database)
    defaults = converted.root[store.DEFAULT_MAPPINGS]
    by_database = converted.root[DATABASE_INDEX]
    if old_key in defaults:
        defaults[new_key] = defaults.pop(old_key)
    suffix = to_bytes("/" + mapping_id)
    if old_key + suffix in by_database:
        by_database[new_key + suffix] = by_database.pop(old_key + suffix)


def _with_shard_groups(v2_meta_db, v1_meta_db, buckets):
    # type: (bytes, bytes, dict[str, list[str]]) -> bytes
    """Return the meta.db of 2.x with the durations and shard groups of 1.x, except deleted groups."""
    v1_policies = _encoded_policies(v1_meta_db)
    databases = []
    for database in values_of(v2_meta_db, DATABASES):
        # The storage engine of 2.x holds each bucket as a database with a single policy.
        bucket_id = _name(database)
        if bucket_id in buckets:
            v1_policy = v1_policies[PolicyName(*buckets[bucket_id])]
            v2_policy = values_of(database, POLICIES)[0]
            completed = _with_retention_of(v2_policy, v1_policy, _live_groups(v1_policy))
            database = _with_fields(database, {POLICIES: [completed]})
        databases.append(database)
    replacements = {
        DATABASES: databases,
        # 2.x continues from the highest ids of 1.x, so that a rollback finds no id used twice.
        MAX_GROUP_ID: values_of(v1_meta_db, MAX_GROUP_ID),
        MAX_SHARD_ID: values_of(v1_meta_db, MAX_SHARD_ID),
    }
    return _with_fields(v2_meta_db, replacements)


# Rollback


def carried_back(v1_meta_db, v2_meta_db, buckets):
    # type: (bytes, bytes, dict[str, list[str]]) -> bytes
    """Return the meta.db of 1.x with the durations and shard groups that its buckets have in 2.x.

    buckets: the result of complete(). A policy whose bucket was deleted stays as it is. The change index grows by one.
    """
    v2_policies = {}
    for (bucket_id, _policy_name), v2_policy in _encoded_policies(v2_meta_db).items():
        if bucket_id in buckets:
            v2_policies[PolicyName(*buckets[bucket_id])] = v2_policy

    databases = []
    for database in values_of(v1_meta_db, DATABASES):
        policies = []
        for policy in values_of(database, POLICIES):
            counterpart = v2_policies.get(PolicyName(_name(database), _name(policy)))
            if counterpart:
                policy = _with_retention_of(policy, counterpart, _merged_groups(policy, counterpart))
            policies.append(policy)
        databases.append(_with_fields(database, {POLICIES: policies}))

    highest_ids = {}
    for number in (MAX_GROUP_ID, MAX_SHARD_ID):
        highest_ids[number] = [max(values_of(v1_meta_db, number) + values_of(v2_meta_db, number))]
    merged = _with_fields(v1_meta_db, highest_ids)
    next_index = values_of(v1_meta_db, CHANGE_INDEX)[0] + 1
    return _with_fields(merged, {CHANGE_INDEX: [next_index], DATABASES: databases})


def _merged_groups(v1_policy, v2_policy):
    # type: (bytes, bytes) -> list[bytes]
    """Return the shard groups of 1.x and the live ones of 2.x, ordered by time. For the same id, that of 2.x counts."""
    # A group that 2.x has deleted stays as it is in 1.x, which expires groups itself.
    groups = values_of(v1_policy, GROUPS) + _live_groups(v2_policy)
    by_id = {values_of(group, GROUP_ID)[0]: group for group in groups}
    return sorted(by_id.values(), key=_end_and_start)


def _end_and_start(group):
    # type: (bytes) -> tuple[int, int]
    _wire_type, decode = meta_file.GROUP
    decoded = decode(group)
    return decoded["end_ns"], decoded["start_ns"]


# Encoded messages


def _encoded_policies(meta_db):
    # type: (bytes) -> dict[PolicyName, bytes]
    policies = {}
    for database in values_of(meta_db, DATABASES):
        for policy in values_of(database, POLICIES):
            policies[PolicyName(_name(database), _name(policy))] = policy
    return policies


def _live_groups(policy):
    # type: (bytes) -> list[bytes]
    """Return the shard groups that are not deleted. Their time of deletion is 0."""
    return [group for group in values_of(policy, GROUPS) if not values_of(group, DELETED_AT)[0]]


def _with_retention_of(policy, source, groups):
    # type: (bytes, bytes, list[bytes]) -> bytes
    """Return a policy with the two durations of the policy source, and with these shard groups."""
    replacements = {
        DURATION: values_of(source, DURATION),
        GROUP_DURATION: values_of(source, GROUP_DURATION),
        GROUPS: groups,
    }
    return _with_fields(policy, replacements)


def _name(message):
    # type: (bytes) -> str
    names = (value for number, _kind, value in fields(message) if number == NAME)
    return to_native(next(names))


def _with_fields(message, replacements):
    # type: (bytes, dict[int, list[t.Any]]) -> bytes
    """Return a message with other values in some fields. An empty list removes the field."""
    return without_fields(message, replacements) + _message(replacements)


def _message(values_by_number):
    # type: (dict[int, list[t.Any]]) -> bytes
    encoded = []
    for number in sorted(values_by_number):
        for value in values_by_number[number]:
            encoded.append(encode(number, value))
    return b"".join(encoded)
