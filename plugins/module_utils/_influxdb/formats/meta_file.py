# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parses the metastore of InfluxDB 0.10 to 1.x: a backup (meta.NN) or meta.db.

Unknown fields and any field order are accepted; every other irregularity is an error. influxd restore is laxer and accepts a
truncated backup (observed with 1.4.3).
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import hashlib
import io
import json
import os
import struct

from ansible.module_utils.common.text.converters import to_bytes, to_native

from ..._errors import FleetError

try:
    from typing import Any, Callable, Dict, Iterator, List, Optional, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

MAGIC = 0x59590101  # services/snapshotter/service.go, BackupMagicHeader
LENGTH = struct.Struct(">Q")
VARINT, BYTES = 0, 2
FIXED = {1: 8, 5: 4}
"""Sizes of the fixed-width protobuf wire types."""
PRIVILEGES = ("NO PRIVILEGES", "READ", "WRITE", "ALL PRIVILEGES")
"""By their numbers, as SHOW GRANTS writes them (influxql/ast.go, Privilege.String)."""

Field = collections.namedtuple("Field", ["number", "name", "kind", "read", "count"])
ONE, MAYBE, MANY = "required", "optional", "repeated"
_RECENT = collections.deque(maxlen=2)  # type: collections.deque[Tuple[bytes, Dict[str, Any]]]


def parse(content, name="The file"):
    # type: (bytes, str) -> Dict[str, Any]
    """Parse a metastore backup. name labels it in errors."""
    return _parse_or_fail(name, lambda: _parse(content))


def parse_metastore(message, name="The metastore"):
    # type: (bytes, str) -> Dict[str, Any]
    """Parse a bare metastore, such as meta.db. The result's node is None."""
    return _parse_or_fail(name, lambda: _shape(_recently_decoded(message), None))


def _recently_decoded(message):
    # type: (bytes) -> Dict[str, Any]
    """A conversion and a verification read the same two metastores many times, partly during the downtime."""
    found = next((data for known, data in list(_RECENT) if known == message), None)
    if found is None:
        found = _decoded(message)
        _RECENT.append((message, found))
    return found


def load(path):
    # type: (str) -> Dict[str, Any]
    """Parse a file: as a bare metastore if its name starts with meta.db, otherwise as a backup."""
    return (parse_metastore if _is_bare(path) else parse)(content_of(path), to_native(to_bytes(path)))


def _is_bare(path):
    # type: (str) -> bool
    return os.path.basename(path).startswith("meta.db")


def password_digests(path):
    # type: (str) -> Dict[str, str]
    """Return a digest of each user's salted hash in a file that load() has accepted. It shows a change, and does not help to guess."""
    hashes = password_hashes(content_of(path) if _is_bare(path) else metastore_in(content_of(path)))
    return {name: hashlib.sha256(to_bytes(value)).hexdigest()[:16] for name, value in hashes.items()}


def content_of(path):
    # type: (str) -> bytes
    try:
        with io.open(path, "rb") as stream:
            return stream.read()
    except EnvironmentError as error:
        raise FleetError(
            "{0} cannot be read: {1}".format(to_native(to_bytes(path)), error.strerror),
            "a backup of the metastore, or a meta.db",
            "check the path, and run as root",
        )


def metastore_in(content):
    # type: (bytes) -> bytes
    """Extract the bare metastore from a backup that parse() has accepted."""
    return _split(content)[0]


def same_passwords(first, second):
    # type: (bytes, bytes) -> bool
    """Return whether two bare metastores have the same users and password hashes."""
    return password_hashes(first) == password_hashes(second)


def password_hashes(message):
    # type: (bytes) -> Dict[str, str]
    """Return the hash of each user in a bare metastore. Hashes must never reach a result or a message."""
    users = [USER[1](value) for number, _kind, value in fields(message) if number == 6]
    return {user["name"]: user["hash"] for user in users}


def only_database(message, name):
    # type: (bytes, str) -> bytes
    """Reduce a bare metastore to one database's policies and shards. The field numbers are those of the schema below."""
    users, continuous_queries, subscriptions_and_write_limits = (6,), (4,), (6, 7, 8)

    def without(numbers, content):
        # type: (Tuple[int, ...], bytes) -> bytes
        return b"".join(encode(number, value) for number, _kind, value in fields(content) if number not in numbers)

    reduced = without((5,) + users, message)
    for database in [
        value for number, _kind, value in fields(message) if number == 5 and DATABASE[1](value)["name"] == name
    ]:
        policies = [
            encode(3, without(subscriptions_and_write_limits, value))
            for number, _kind, value in fields(database)
            if number == 3
        ]
        reduced += encode(5, without((3,) + continuous_queries, database) + b"".join(policies))
    return reduced


def shards_of(metastore, deleted=False):
    # type: (Dict[str, Any], bool) -> Set[Tuple[str, str, int]]
    """Return (database, policy, id) of each shard, optionally including deleted shard groups, which may still be on disk."""
    return {
        (database["name"], policy["name"], shard)
        for database in metastore["databases"]
        for policy in database["retention_policies"]
        for group in policy["shard_groups"]
        for shard in group["shards"]
        if deleted or group["deleted_ns"] is None
    }


def counts(metastore):
    # type: (Dict[str, Any]) -> Dict[str, int]
    """Count the objects of each type."""
    databases = metastore["databases"]
    policies = [policy for database in databases for policy in database["retention_policies"]]
    return {
        "databases": len(databases),
        "retention_policies": len(policies),
        "continuous_queries": sum(len(database["continuous_queries"]) for database in databases),
        "subscriptions": sum(len(policy["subscriptions"]) for policy in policies),
        "shards": len(shards_of(metastore)),
        "users": len(metastore["users"]),
    }


def _parse_or_fail(name, read):
    # type: (str, Callable[[], Dict[str, Any]]) -> Dict[str, Any]
    try:
        return read()
    except ValueError as error:
        raise FleetError(
            "{0} is not a valid metastore: {1}".format(name, error),
            "a complete, undamaged metastore",
            "take and verify a new backup while the server still runs",
        )


def _parse(content):
    # type: (bytes) -> Dict[str, Any]
    """From 0.12 there is no node.json, and the backup has null instead (observed with 1.3.9)."""
    message, node = _split(content)
    try:
        found = json.loads(node.decode("utf-8"))
    except ValueError:
        found = False
    if found is not None and not isinstance(found, dict):
        raise ValueError("its last part, node.json, is not a JSON object")
    return _shape(_decoded(message), found)


def _split(content):
    # type: (bytes) -> Tuple[bytes, bytes]
    """Metastore and node.json: magic, length, metastore, length, node.json (services/snapshotter/service.go, 0.10 to 1.8)."""
    if len(content) < 24 or LENGTH.unpack_from(content)[0] != MAGIC:
        raise ValueError("it has no metastore backup header")
    length = LENGTH.unpack_from(content, 8)[0]
    if 24 + length > len(content):
        raise ValueError("it is truncated")
    if 24 + length + LENGTH.unpack_from(content, 16 + length)[0] != len(content):
        raise ValueError("its lengths do not add up to its size")
    return content[16 : 16 + length], content[24 + length :]


# Conversion of decoded messages to results


def _shape(data, node):
    # type: (Dict[str, Any], Optional[Dict[str, Any]]) -> Dict[str, Any]
    shaped = {
        "databases": [_database(database) for database in _unique(data["databases"], "databases")],
        "users": [_user(user) for user in _unique(data["users"], "users")],
        "node": node,
    }  # type: Dict[str, Any]
    shaped.update(
        (name, data[name])
        for name in ("cluster_id", "index", "max_shard_id", "max_shard_group_id", "data_nodes", "meta_nodes")
    )
    groups = [group for database in data["databases"] for policy in database["policies"] for group in policy["groups"]]
    _check_ids("shard groups", [group["id"] for group in groups], data["max_shard_group_id"])
    _check_ids("shards", [shard["id"] for group in groups for shard in group["shards"]], data["max_shard_id"])
    return shaped


def _database(database):
    # type: (Dict[str, Any]) -> Dict[str, Any]
    return {
        "name": database["name"],
        "default_policy": database["default_policy"],
        "retention_policies": [_policy(policy) for policy in _unique(database["policies"], "policies")],
        "continuous_queries": _unique(database["continuous_queries"], "continuous queries"),
    }


def _policy(policy):
    # type: (Dict[str, Any]) -> Dict[str, Any]
    shaped = {
        "name": policy["name"],
        "duration_ns": policy["duration_ns"],
        "shard_group_duration_ns": policy["shard_group_duration_ns"],
        "replica_n": policy["replica_n"],
        "shard_groups": sorted((_group(group) for group in policy["groups"]), key=lambda group: group["id"]),
        "subscriptions": [
            dict(subscription, destinations=sorted(subscription["destinations"]))
            for subscription in _unique(policy["subscriptions"], "subscriptions")
        ],
    }
    shaped.update((name, policy[name]) for name in ("future_write_limit_ns", "past_write_limit_ns") if policy[name])
    return shaped


def _group(group):
    # type: (Dict[str, Any]) -> Dict[str, Any]
    """An unset time is stored as 0 (services/meta/data.go, MarshalTime)."""
    return dict(
        group,
        deleted_ns=group["deleted_ns"] or None,
        truncated_ns=group["truncated_ns"] or None,
        shards=sorted(shard["id"] for shard in group["shards"]),
    )


def _user(user):
    # type: (Dict[str, Any]) -> Dict[str, Any]
    grants = _unique(user["grants"], "grants")
    return {
        "name": user["name"],
        "admin": user["admin"],
        "has_password": bool(user["hash"]),
        "grants": {grant["name"]: grant["privilege"] for grant in grants},
    }


def _unique(items, what):
    # type: (List[Dict[str, Any]], str) -> List[Dict[str, Any]]
    """Order the items by name, and reject duplicates."""
    names = sorted(item["name"] for item in items)
    for name, following in zip(names, names[1:]):
        if name == following:
            raise ValueError("it has two {0} {1!r}".format(what, name))
    return sorted(items, key=lambda item: item["name"])


def _check_ids(what, numbers, highest):
    # type: (str, List[int], int) -> None
    """Ids must be unique and at most the stored maximum, which yields the next id (services/meta/data.go, CreateShardGroup)."""
    if len(set(numbers)) != len(numbers):
        raise ValueError("it has two {0} with the same id".format(what))
    if numbers and max(numbers) > highest:
        raise ValueError("it has {0} up to {1}, but its highest id is {2}".format(what, max(numbers), highest))


# Protobuf


def _message(name, *rows):
    # type: (str, *Tuple[Any, ...]) -> Tuple[int, Callable[[bytes], Dict[str, Any]]]
    """Return the field type for a nested message."""
    schema = [Field(number, key, kind[0], kind[1], count) for number, key, kind, count in rows]
    known = {field.number: field for field in schema}
    return BYTES, lambda message: _decode(message, name, schema, known)


def _decode(message, name, schema, known):
    # type: (bytes, str, List[Field], Dict[int, Field]) -> Dict[str, Any]
    found = {field.name: [] for field in schema}  # type: Dict[str, List[Any]]
    for number, kind, value in fields(message):
        field = known.get(number)
        if field and field.kind != kind:
            raise ValueError("it is damaged ({0} in a {1} has wire type {2})".format(field.name, name, kind))
        if field:
            found[field.name].append(field.read(value))
    return {field.name: _counted(found[field.name], field, name) for field in schema}


def _counted(values, field, name):
    # type: (List[Any], Field, str) -> Any
    if field.count == MANY:
        return values
    if len(values) > 1 or (field.count == ONE and not values):
        raise ValueError("it is damaged (a {0} has {1} {2})".format(name, len(values), field.name))
    return values[0] if values else None


def fields(message):
    # type: (bytes) -> Iterator[Tuple[int, int, Any]]
    """Decode the number, wire type and value of each field of a protobuf message."""
    at, value, octets, end = 0, None, bytearray(message), len(message)  # type: int, Any, bytearray, int
    while at < end:
        key, at = (octets[at], at + 1) if octets[at] < 128 else varint(message, at)
        kind = key & 7
        is_short = at < end and octets[at] < 128
        if kind == VARINT:
            value, at = (octets[at], at + 1) if is_short else varint(message, at)
        elif kind == BYTES and is_short:
            value, at = message[at + 1 : at + 1 + octets[at]], at + 1 + octets[at]
        else:
            length, at = (FIXED[kind], at) if kind in FIXED else _length(message, at, kind)
            value, at = message[at : at + length], at + length
        if at > end:
            raise ValueError("it is truncated")
        if key < 8:
            raise ValueError("it is damaged (field number 0)")
        yield key >> 3, kind, value


def _length(message, at, kind):
    # type: (bytes, int, int) -> Tuple[int, int]
    if kind != BYTES:
        raise ValueError("it is damaged (unknown wire type {0})".format(kind))
    return varint(message, at)


def varint(message, at):
    # type: (bytes, int) -> Tuple[int, int]
    """Return the number at an offset, and the offset after it."""
    value, shift = 0, 0
    for byte in bytearray(message[at : at + 10]):
        value, at = value | (byte & 127) << shift, at + 1
        if byte < 128 and value < 1 << 64:
            return value, at
        shift += 7
    raise ValueError("it is truncated")


def encode(number, value):
    # type: (int, Any) -> bytes
    """Encode a protobuf field that holds bytes or an integer."""
    if isinstance(value, bytes):
        return _encode_varint(number << 3 | BYTES) + _encode_varint(len(value)) + value
    return _encode_varint(number << 3 | VARINT) + _encode_varint(value)


def _encode_varint(number):
    # type: (int) -> bytes
    return (
        bytes(bytearray([number]))
        if number < 128
        else bytes(bytearray([number & 127 | 128])) + _encode_varint(number >> 7)
    )


def _signed(value):
    # type: (int) -> int
    """Decode an int64. Times before 1970 are negative."""
    return value - (1 << 64) if value >= 1 << 63 else value


def _text(value):
    # type: (bytes) -> str
    try:
        return to_native(value.decode("utf-8"))
    except UnicodeDecodeError:
        raise ValueError("it is damaged (a name or query in it is not UTF-8)")


def _privilege(value):
    # type: (int) -> str
    if value >= len(PRIVILEGES):
        raise ValueError("it has an unknown privilege {0}".format(value))
    return PRIVILEGES[value]


# services/meta/internal/meta.proto, 0.10 to 1.8. Times and durations are in nanoseconds.
NUMBER, SIGNED, FLAG = (VARINT, int), (VARINT, _signed), (VARINT, bool)
TEXT, PRIVILEGE = (BYTES, _text), (VARINT, _privilege)

NODE = _message("NodeInfo", (1, "id", NUMBER, ONE), (2, "host", TEXT, ONE), (3, "tcp_host", TEXT, MAYBE))
SHARD = _message("ShardInfo", (1, "id", NUMBER, ONE))
GROUP = _message(
    "ShardGroupInfo",
    (1, "id", NUMBER, ONE),
    (2, "start_ns", SIGNED, ONE),
    (3, "end_ns", SIGNED, ONE),
    (4, "deleted_ns", SIGNED, ONE),
    (5, "shards", SHARD, MANY),
    (6, "truncated_ns", SIGNED, MAYBE),
)
SUBSCRIPTION = _message(
    "SubscriptionInfo", (1, "name", TEXT, ONE), (2, "mode", TEXT, ONE), (3, "destinations", TEXT, MANY)
)
POLICY = _message(
    "RetentionPolicyInfo",
    (1, "name", TEXT, ONE),
    (2, "duration_ns", SIGNED, ONE),
    (3, "shard_group_duration_ns", SIGNED, ONE),
    (4, "replica_n", NUMBER, ONE),
    (5, "groups", GROUP, MANY),
    (6, "subscriptions", SUBSCRIPTION, MANY),
    (7, "future_write_limit_ns", SIGNED, MAYBE),
    (8, "past_write_limit_ns", SIGNED, MAYBE),
)
QUERY = _message("ContinuousQueryInfo", (1, "name", TEXT, ONE), (2, "query", TEXT, ONE))
DATABASE = _message(
    "DatabaseInfo",
    (1, "name", TEXT, ONE),
    (2, "default_policy", TEXT, ONE),
    (3, "policies", POLICY, MANY),
    (4, "continuous_queries", QUERY, MANY),
)
GRANT = _message("UserPrivilege", (1, "name", TEXT, ONE), (2, "privilege", PRIVILEGE, ONE))
USER = _message(
    "UserInfo", (1, "name", TEXT, ONE), (2, "hash", TEXT, ONE), (3, "admin", FLAG, ONE), (4, "grants", GRANT, MANY)
)
_KIND, _decoded = _message(
    "Data",
    (2, "index", NUMBER, ONE),
    (3, "cluster_id", NUMBER, ONE),
    (5, "databases", DATABASE, MANY),
    (6, "users", USER, MANY),
    (8, "max_shard_group_id", NUMBER, ONE),
    (9, "max_shard_id", NUMBER, ONE),
    (10, "data_nodes", NODE, MANY),
    (11, "meta_nodes", NODE, MANY),
)
