# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Converts the metadata of InfluxDB 1.x to that of 2.x, and carries shard groups back.

influxd upgrade derives each shard group from its policy's current duration, which hides data, and it drops administrators. So it gets
a skeleton: databases, policies and users in a form that it converts well. The shard groups are then added with their true bounds.
The field numbers are those of the schema in _influxdb/formats/meta_file.py.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

# pylint: disable=unknown-option-value,use-yield-from  # Python 2.7 has no yield from, and older pylint lacks the rule

import collections

from ansible.module_utils.common.text.converters import to_bytes, to_native

from ..._errors import FleetError, name_list
from ..api.metadata import INTERNAL
from ..formats import meta_file
from ..formats.meta_file import encode
from . import store

try:
    from typing import Any, Dict, Iterable, Iterator, List, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

PRIMARY_BUCKET = "default"
"""The setup of 2.x requires a bucket. It stays empty."""
DATABASE_INDEX = b"dbrpbyorganddbindexv1"
ACTIONS = {"READ": ("read",), "WRITE": ("write",), "ALL PRIVILEGES": ("read", "write")}
POLICY, DEFAULT = 'Retention policy "{1}" of database "{0}"', 'The default policy of database "{0}"'
LOGIN = 'The login of user "{0}"'
BOUNDS = "The time range of shard {0}"


def _values(message, number):
    # type: (bytes, int) -> List[Any]
    return [value for found, _kind, value in meta_file.fields(message) if found == number]


def _name(message):
    # type: (bytes) -> str
    return to_native(next(value for number, _kind, value in meta_file.fields(message) if number == 1))


def _replace(message, values):
    # type: (bytes, Dict[int, List[Any]]) -> bytes
    """Return a message with other values in some fields."""
    kept = [(number, value) for number, _kind, value in meta_file.fields(message) if number not in values]
    return b"".join(
        encode(*pair) for pair in kept + [(number, value) for number in sorted(values) for value in values[number]]
    )


def _policies(meta_db):
    # type: (bytes) -> Dict[Tuple[str, str], bytes]
    return {
        (_name(database), _name(policy)): policy for database in _values(meta_db, 5) for policy in _values(database, 3)
    }


def _live_groups(policy):
    # type: (bytes) -> List[bytes]
    return [group for group in _values(policy, 5) if not _values(group, 4)[0]]


def _databases(metastore):
    # type: (Dict[str, Any]) -> List[Dict[str, Any]]
    """Return the databases that get buckets."""
    return [one for one in metastore["databases"] if one["name"] != INTERNAL and one["retention_policies"]]


def grants(metastore):
    # type: (Dict[str, Any]) -> Dict[str, Dict[str, str]]
    """Return each user's privileges on the databases that get buckets. An administrator has all of them."""
    everything = {one["name"]: "ALL PRIVILEGES" for one in _databases(metastore)}
    return {
        user["name"]: (
            everything
            if user["admin"]
            else {name: one for name, one in user["grants"].items() if name in everything and one in ACTIONS}
        )
        for user in metastore["users"]
    }


def _bucket_names(names, prefix):
    # type: (List[str], str) -> Dict[str, str]
    """Return distinct names for use in a bucket's name, which has no quotation marks. prefix precedes a leading underscore."""
    found, taken = {}, set(names)
    for name in names:
        valid = (prefix if name.startswith("_") else "") + name.replace('"', "'")
        while valid != name and valid in taken:
            valid += "_"
        found[name] = valid
        taken.add(valid)
    return found


def _aliases(metastore):
    # type: (Dict[str, Any]) -> Dict[Tuple[str, str], Tuple[str, str]]
    """Return the names of each database and policy in the skeleton."""
    databases = _databases(metastore)
    names = _bucket_names([one["name"] for one in databases], "v1")
    return {
        (database["name"], policy): (names[database["name"]], alias)
        for database in databases
        for policy, alias in _bucket_names([one["name"] for one in database["retention_policies"]], "").items()
    }


def buckets_by_name(metastore):
    # type: (Dict[str, Any]) -> Dict[str, str]
    """Return the bucket for each DATABASE/POLICY, and for each DATABASE that has a default policy."""
    found = {"/".join(names): "/".join(alias) for names, alias in _aliases(metastore).items()}
    defaults = {one["name"]: "{name}/{default_policy}".format(**one) for one in _databases(metastore)}
    found.update([(name, found[full]) for name, full in defaults.items() if full in found])
    return found


def skeleton(meta_db):
    # type: (bytes) -> bytes
    """Return the meta.db for influxd upgrade. New shard groups do not change it."""
    metastore, policies, hashes = (
        meta_file.parse_metastore(meta_db),
        _policies(meta_db),
        meta_file.password_hashes(meta_db),
    )
    aliases, databases, users = _aliases(metastore), [], []
    names = {key[0]: to_bytes(alias[0]) for key, alias in aliases.items()}
    for database in _databases(metastore):
        own = {
            one["name"]: to_bytes(aliases[database["name"], one["name"]][1]) for one in database["retention_policies"]
        }
        bare = [
            _replace(policies[database["name"], name], {1: [own[name]], 5: [], 6: [], 7: [], 8: []})
            for name in sorted(own)
        ]
        databases.append(
            _replace(b"", {1: [names[database["name"]]], 2: [own.get(database["default_policy"], b"")], 3: bare})
        )
    for user, privileges in sorted(grants(metastore).items()):
        granted = [
            encode(1, names[name]) + encode(2, meta_file.PRIVILEGES.index(privileges[name]))
            for name in sorted(privileges)
        ]
        users.append(_replace(b"", {1: [to_bytes(user)], 2: [to_bytes(hashes[user])], 3: [0], 4: granted}))
    return _replace(meta_db, {2: [1], 5: databases, 6: users, 8: [0], 9: [0]})


def complete(converted, meta_db):
    # type: (store.Store, bytes) -> Dict[str, List[str]]
    """Give the result of influxd upgrade the true names and the shard groups. Return the database and policy of each bucket."""
    names = {alias: key for key, alias in _aliases(meta_file.parse_metastore(meta_db)).items()}
    buckets = {}
    for key, mapping in converted.each(store.MAPPINGS):
        database, policy = buckets[mapping["bucketID"]] = list(names[mapping["database"], mapping["retention_policy"]])
        converted.put(store.MAPPINGS, key, dict(mapping, database=database, retention_policy=policy))
        old, new = (to_bytes(mapping["orgID"] + name) for name in (mapping["database"], database))
        for index, suffix in (
            (converted.root[store.DEFAULT_MAPPINGS], b""),
            (converted.root[DATABASE_INDEX], to_bytes("/" + key)),
        ):
            if old + suffix in index:
                index[new + suffix] = index.pop(old + suffix)
    converted.root[store.METASTORE][store.META_DB] = _with_groups(converted.meta_db(), meta_db, buckets)
    expected, found = dict(portable_v1(meta_db)), dict(portable_v2(converted))
    lost = sorted(name for name in expected if found.get(name) != expected[name])
    if lost:
        raise FleetError("The converted metadata lacks " + name_list(lost, 5))
    return buckets


def _with_groups(converted, meta_db, buckets):
    # type: (bytes, bytes, Dict[str, List[str]]) -> bytes
    """The highest ids are those of 1.x too, so that a rollback finds no id used twice."""
    policies, databases = _policies(meta_db), []
    for database in _values(converted, 5):
        if _name(database) in buckets:
            policy = policies[buckets[_name(database)][0], buckets[_name(database)][1]]
            carried = {2: _values(policy, 2), 3: _values(policy, 3), 5: _live_groups(policy)}
            database = _replace(database, {3: [_replace(_values(database, 3)[0], carried)]})
        databases.append(database)
    return _replace(converted, {5: databases, 8: _values(meta_db, 8), 9: _values(meta_db, 9)})


def carried_back(meta_db, newer, buckets):
    # type: (bytes, bytes, Dict[str, List[str]]) -> bytes
    """Return a meta.db with the retention and the shard groups that its buckets have in 2.x. 1.x expires the other groups itself."""
    of_buckets = {tuple(buckets[key[0]]): policy for key, policy in _policies(newer).items() if key[0] in buckets}

    def merged(database, policy):
        # type: (str, bytes) -> bytes
        bucket = of_buckets.get((database, _name(policy)))
        if not bucket:
            return policy
        groups = {_values(one, 1)[0]: one for one in _values(policy, 5) + _live_groups(bucket)}
        ordered = sorted(
            groups.values(), key=lambda one: [meta_file.GROUP[1](one)[name] for name in ("end_ns", "start_ns")]
        )
        return _replace(policy, {2: _values(bucket, 2), 3: _values(bucket, 3), 5: ordered})

    databases = [
        _replace(one, {3: [merged(_name(one), policy) for policy in _values(one, 3)]}) for one in _values(meta_db, 5)
    ]
    highest = {number: [max(_values(meta_db, number) + _values(newer, number))] for number in (8, 9)}
    return _replace(_replace(meta_db, highest), {2: [_values(meta_db, 2)[0] + 1], 5: databases})


def portable_v1(meta_db):
    # type: (bytes) -> Iterator[Tuple[str, Any]]
    """Yield the name and the definition of what both 1.x and 2.x can express."""
    metastore, hashes = meta_file.parse_metastore(meta_db), meta_file.password_hashes(meta_db)
    for database in _databases(metastore):
        for policy in database["retention_policies"]:
            for item in _policy_items(
                database["name"], policy["name"], policy, policy["name"] == database["default_policy"]
            ):
                yield item
    for user, privileges in grants(metastore).items():
        if privileges:
            yield _login(
                user,
                to_bytes(hashes[user]),
                {(name, action) for name in privileges for action in ACTIONS[privileges[name]]},
            )


def portable_v2(found):
    # type: (store.Store) -> Iterator[Tuple[str, Any]]
    policies, defaults, mapped = found.policies(), set(found.root.get(store.DEFAULT_MAPPINGS, {}).values()), []
    for key, one in found.each(store.MAPPINGS):
        mapped.append((one["bucketID"], one["database"]))
        if one["bucketID"] in policies:
            for item in _policy_items(
                one["database"], one["retention_policy"], policies[one["bucketID"]], to_bytes(key) in defaults
            ):
                yield item
    for item in logins(found, mapped):
        yield item


def logins(found, mapped):
    # type: (store.Store, Iterable[Tuple[str, str]]) -> Iterator[Tuple[str, Any]]
    """Yield the v1 authorizations that work. mapped: buckets and their databases. Access to a database is that to all its buckets."""
    databases, sizes = collections.defaultdict(list), collections.defaultdict(
        int
    )  # type: Dict[str, List[str]], Dict[str, int]
    for bucket, database in mapped:
        databases[bucket].append(database)
        sizes[database] += 1
    owners = {key for key, one in found.each(store.USERS) if one.get("status") != "inactive"} | {None}
    for key, user in found.each(store.V1_USERS):
        if user["status"] == "active" and user.get("userID") in owners:
            permissions = [one for one in user.get("permissions") or () if one["resource"]["type"] == "buckets"]
            granted = {(one["resource"].get("id"), one["action"]) for one in permissions}
            counts = collections.Counter(
                (database, action) for bucket, action in granted for database in databases.get(bucket, ())
            )
            access = {pair for pair, count in counts.items() if count == sizes[pair[0]]}
            yield _login(user["token"], found.root.get(store.V1_PASSWORDS, {}).get(to_bytes(key)), access)


def _policy_items(database, name, policy, is_default):
    # type: (str, str, Dict[str, Any], bool) -> Iterator[Tuple[str, Any]]
    yield POLICY.format(database, name), (policy["duration_ns"], policy["shard_group_duration_ns"])
    if is_default:
        yield DEFAULT.format(database), name
    for group in policy["shard_groups"]:
        for shard in group["shards"] if group["deleted_ns"] is None else ():
            yield BOUNDS.format(shard), (database, name, group["start_ns"], group["end_ns"])


def _login(user, password_hash, access):
    # type: (str, Any, Set[Tuple[str, str]]) -> Tuple[str, Any]
    """The definition is the hash, the databases to read, and those to write."""
    readable, writable = (
        sorted(database for database, action in access if action == wanted) for wanted in ("read", "write")
    )
    return LOGIN.format(user), (password_hash, readable, writable)
