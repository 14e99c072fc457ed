# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parses the metastore of InfluxDB 0.10 to 1.x: a backup (meta.NN), or a bare metastore such as meta.db.

A metastore is a protobuf message, whose schema is at the end of this file. Unknown fields and any field order are
accepted; every other irregularity is an error, also a name or an id that occurs twice. influxd restore is laxer and
accepts a truncated backup (observed with 1.4.3). There is no checksum, so a changed name or number can go unnoticed.

A parsed metastore has no password hashes. Only password_hashes() returns them.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import contextlib
import hashlib
import io
import json
import os
import struct

from ansible.module_utils.common.text.converters import to_bytes, to_native

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from .protobuf import BYTES, VARINT, encode, fields, values_of, without_fields

MAGIC = 0x59590101  # services/snapshotter/service.go, BackupMagicHeader
LENGTH = struct.Struct(">Q")
"""The format of the magic number and of the two lengths in a backup."""
PRIVILEGES = ("NO PRIVILEGES", "READ", "WRITE", "ALL PRIVILEGES")
"""By their numbers, as SHOW GRANTS writes them (influxql/ast.go, Privilege.String)."""
PASSWORD_DIGEST_LENGTH = 16

# The numbers of the fields that are also picked from undecoded messages.
DATABASES_FIELD, USERS_FIELD = 5, 6  # of the metastore
MAX_GROUP_ID_FIELD, MAX_SHARD_ID_FIELD = 8, 9  # of the metastore
POLICIES_FIELD, QUERIES_FIELD = 3, 4  # of a database
SUBSCRIPTIONS_FIELD, FUTURE_LIMIT_FIELD, PAST_LIMIT_FIELD = 6, 7, 8  # of a retention policy

FieldType = collections.namedtuple("FieldType", ["wire_type", "read"])
"""read: turns what protobuf.fields() yields for such a field into its value."""
Field = collections.namedtuple("Field", ["name", "wire_type", "read", "label"])
REQUIRED, OPTIONAL, REPEATED = "required", "optional", "repeated"  # the labels

_RECENTLY_DECODED = collections.deque(maxlen=2)  # type: collections.deque[tuple[bytes, dict[str, t.Any]]]
"""A conversion and a verification read the same two metastores many times, partly during the downtime."""


def parse(content, name="The file"):
    # type: (bytes, str) -> dict[str, t.Any]
    """Parse a metastore backup. name labels it in errors."""
    with _parsing(name):
        message, node_json = _split_backup(content)
        node = _parse_node(node_json)
        return _metastore(METASTORE.read(message), node)


def parse_metastore(message, name="The metastore"):
    # type: (bytes, str) -> dict[str, t.Any]
    """Parse a bare metastore, such as meta.db. The result's node is None."""
    with _parsing(name):
        return _metastore(_decode_cached(message), None)


def _decode_cached(message):
    # type: (bytes) -> dict[str, t.Any]
    for recent_message, decoded in list(_RECENTLY_DECODED):
        if recent_message == message:
            return decoded
    decoded = METASTORE.read(message)
    _RECENTLY_DECODED.append((message, decoded))
    return decoded


def load(path):
    # type: (str) -> dict[str, t.Any]
    """Parse a file: as a bare metastore if its name starts with meta.db, otherwise as a backup."""
    name = to_native(to_bytes(path))
    if _is_bare(path):
        return parse_metastore(content_of(path), name)
    return parse(content_of(path), name)


def _is_bare(path):
    # type: (str) -> bool
    return os.path.basename(path).startswith("meta.db")


def password_digests(path):
    # type: (str) -> dict[str, str]
    """Return a digest of each user's salted hash in a file that load() has accepted.

    A digest shows a change, and does not help to guess the password.
    """
    content = content_of(path)
    message = content if _is_bare(path) else metastore_in(content)
    digests = {}
    for user, password_hash in password_hashes(message).items():
        digests[user] = hashlib.sha256(to_bytes(password_hash)).hexdigest()[:PASSWORD_DIGEST_LENGTH]
    return digests


def content_of(path):
    # type: (str) -> bytes
    """Return the bytes of a file. Raises FleetError."""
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
    message, _node_json = _split_backup(content)
    return message


def as_backup(message):
    # type: (bytes) -> bytes
    """Return the backup that 0.12 and later write for a bare metastore."""
    node_json = b"null\n"
    return LENGTH.pack(MAGIC) + LENGTH.pack(len(message)) + message + LENGTH.pack(len(node_json)) + node_json


def with_highest_ids(message, group_id, shard_id):
    # type: (bytes, int, int) -> bytes
    """Return a bare metastore whose next shard group and shard get the ids after these."""
    rest = without_fields(message, (MAX_GROUP_ID_FIELD, MAX_SHARD_ID_FIELD))
    return rest + encode(MAX_GROUP_ID_FIELD, group_id) + encode(MAX_SHARD_ID_FIELD, shard_id)


def differing_parts(first, second):
    # type: (bytes, bytes) -> list[str]
    """Name the parts in which two valid bare metastores differ. The index and the nodes do not survive a restore."""
    one = parse_metastore(first)
    other = parse_metastore(second)
    parts = ("cluster_id", "databases", "users", "max_shard_id", "max_shard_group_id")
    differing = [part for part in parts if one[part] != other[part]]
    if not same_passwords(first, second):
        differing.append("passwords")
    return differing


def same_passwords(first, second):
    # type: (bytes, bytes) -> bool
    """Return whether two bare metastores have the same users and password hashes."""
    return password_hashes(first) == password_hashes(second)


def password_hashes(message):
    # type: (bytes) -> dict[str, str]
    """Return the hash of each user in a bare metastore. Hashes must never reach a result or a message."""
    users = [USER.read(user) for user in values_of(message, USERS_FIELD)]
    return {user["name"]: user["hash"] for user in users}


def only_database(message, name):
    # type: (bytes, str) -> bytes
    """Reduce a bare metastore to one database's policies and shards."""
    reduced = without_fields(message, (DATABASES_FIELD, USERS_FIELD))
    for database in values_of(message, DATABASES_FIELD):
        if DATABASE.read(database)["name"] == name:
            reduced += encode(DATABASES_FIELD, _only_shards(database))
    return reduced


def _only_shards(database):
    # type: (bytes) -> bytes
    """Return the message of a database without continuous queries, subscriptions and write limits."""
    reduced = without_fields(database, (POLICIES_FIELD, QUERIES_FIELD))
    for policy in values_of(database, POLICIES_FIELD):
        reduced_policy = without_fields(policy, (SUBSCRIPTIONS_FIELD, FUTURE_LIMIT_FIELD, PAST_LIMIT_FIELD))
        reduced += encode(POLICIES_FIELD, reduced_policy)
    return reduced


def shards_of(metastore, deleted=False):
    # type: (dict[str, t.Any], bool) -> set[tuple[str, str, int]]
    """Return (database, policy, id) of each shard; optionally also of deleted groups, which may still be on disk."""
    shards = set()  # type: set[tuple[str, str, int]]
    for database in metastore["databases"]:
        for policy in database["retention_policies"]:
            for group in policy["shard_groups"]:
                if deleted or group["deleted_ns"] is None:
                    shards.update((database["name"], policy["name"], shard_id) for shard_id in group["shards"])
    return shards


def counts(metastore):
    # type: (dict[str, t.Any]) -> dict[str, int]
    """Count the objects of each type."""
    databases = metastore["databases"]
    policies = []
    for database in databases:
        policies += database["retention_policies"]
    return {
        "databases": len(databases),
        "retention_policies": len(policies),
        "continuous_queries": sum(len(database["continuous_queries"]) for database in databases),
        "subscriptions": sum(len(policy["subscriptions"]) for policy in policies),
        "shards": len(shards_of(metastore)),
        "users": len(metastore["users"]),
    }


@contextlib.contextmanager
def _parsing(name):
    # type: (str) -> t.Iterator[None]
    """Report a ValueError as an invalid metastore."""
    try:
        yield
    except ValueError as error:
        raise FleetError(
            "{0} is not a valid metastore: {1}".format(name, error),
            "a complete, undamaged metastore",
            "take and verify a new backup while the server still runs",
        )


def _split_backup(content):
    # type: (bytes) -> tuple[bytes, bytes]
    """Return the bare metastore and the node.json in a backup.

    It consists of magic, length, metastore, length and node.json (services/snapshotter/service.go, 0.10 to 1.8).
    """
    if len(content) < 3 * LENGTH.size or LENGTH.unpack_from(content)[0] != MAGIC:
        raise ValueError("it has no metastore backup header")
    metastore_start = 2 * LENGTH.size
    metastore_end = metastore_start + LENGTH.unpack_from(content, LENGTH.size)[0]
    node_start = metastore_end + LENGTH.size
    if node_start > len(content):
        raise ValueError("it is truncated")
    node_end = node_start + LENGTH.unpack_from(content, metastore_end)[0]
    if node_end != len(content):
        raise ValueError("its lengths do not add up to its size")
    return content[metastore_start:metastore_end], content[node_start:]


def _parse_node(node_json):
    # type: (bytes) -> t.Optional[dict[str, t.Any]]
    """Parse the last part of a backup. From 0.12 there is no node.json, and it is null (observed with 1.3.9)."""
    problem = "its last part, node.json, is not a JSON object"
    try:
        node = json.loads(node_json.decode("utf-8"))
    except ValueError:
        raise ValueError(problem)
    if node is not None and not isinstance(node, dict):
        raise ValueError(problem)
    return node


# Conversion of decoded messages to results


def _metastore(decoded, node):
    # type: (dict[str, t.Any], t.Optional[dict[str, t.Any]]) -> dict[str, t.Any]
    metastore = {
        "databases": [_database(database) for database in _by_unique_name(decoded["databases"], "databases")],
        "users": [_user(user) for user in _by_unique_name(decoded["users"], "users")],
        "node": node,
    }  # type: dict[str, t.Any]
    for name in ("cluster_id", "index", "max_shard_id", "max_shard_group_id", "data_nodes", "meta_nodes"):
        metastore[name] = decoded[name]

    group_ids = []
    shard_ids = []
    for database in decoded["databases"]:
        for policy in database["policies"]:
            for group in policy["groups"]:
                group_ids.append(group["id"])
                shard_ids += [shard["id"] for shard in group["shards"]]
    _check_ids("shard groups", group_ids, decoded["max_shard_group_id"])
    _check_ids("shards", shard_ids, decoded["max_shard_id"])
    return metastore


def _database(decoded):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    return {
        "name": decoded["name"],
        "default_policy": decoded["default_policy"],
        "retention_policies": [_policy(policy) for policy in _by_unique_name(decoded["policies"], "policies")],
        "continuous_queries": _by_unique_name(decoded["continuous_queries"], "continuous queries"),
    }


def _policy(decoded):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    groups = [_group(group) for group in decoded["groups"]]
    subscriptions = [
        dict(subscription, destinations=sorted(subscription["destinations"]))
        for subscription in _by_unique_name(decoded["subscriptions"], "subscriptions")
    ]
    policy = {
        "name": decoded["name"],
        "duration_ns": decoded["duration_ns"],
        "shard_group_duration_ns": decoded["shard_group_duration_ns"],
        "replica_n": decoded["replica_n"],
        "shard_groups": sorted(groups, key=lambda group: group["id"]),
        "subscriptions": subscriptions,
    }
    for limit in ("future_write_limit_ns", "past_write_limit_ns"):
        if decoded[limit]:
            policy[limit] = decoded[limit]
    return policy


def _group(decoded):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    # An unset time is stored as 0 (services/meta/data.go, MarshalTime).
    return dict(
        decoded,
        deleted_ns=decoded["deleted_ns"] or None,
        truncated_ns=decoded["truncated_ns"] or None,
        shards=sorted(shard["id"] for shard in decoded["shards"]),
    )


def _user(decoded):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    grants = _by_unique_name(decoded["grants"], "grants")
    return {
        "name": decoded["name"],
        "admin": decoded["admin"],
        "has_password": bool(decoded["hash"]),
        "grants": {grant["name"]: grant["privilege"] for grant in grants},
    }


def _by_unique_name(objects, plural_noun):
    # type: (list[dict[str, t.Any]], str) -> list[dict[str, t.Any]]
    """Return the objects in the order of their names. Raises ValueError if two have the same."""
    ordered = sorted(objects, key=lambda named: named["name"])
    for named, following in zip(ordered, ordered[1:]):
        if named["name"] == following["name"]:
            raise ValueError("it has two {0} {1!r}".format(plural_noun, named["name"]))
    return ordered


def _check_ids(plural_noun, ids, highest):
    # type: (str, list[int], int) -> None
    """Raise ValueError unless ids are unique and at most the stored maximum."""
    if len(set(ids)) != len(ids):
        raise ValueError("it has two {0} with the same id".format(plural_noun))
    # The stored maximum yields the next id (services/meta/data.go, CreateShardGroup).
    if ids and max(ids) > highest:
        raise ValueError("it has {0} up to {1}, but its highest id is {2}".format(plural_noun, max(ids), highest))


# Decoding by a schema


def _message_type(message_name, *rows):
    # type: (str, *tuple[int, str, FieldType, str]) -> FieldType
    """Return the type of a message, which is read as a dict. A row has the number, name, type and label of a field."""
    schema = []
    field_by_number = {}
    for number, name, field_type, label in rows:
        field = Field(name, field_type.wire_type, field_type.read, label)
        schema.append(field)
        field_by_number[number] = field

    def read(message):
        # type: (bytes) -> dict[str, t.Any]
        return _decode(message, message_name, schema, field_by_number)

    return FieldType(BYTES, read)


def _decode(message, message_name, schema, field_by_number):
    # type: (bytes, str, list[Field], dict[int, Field]) -> dict[str, t.Any]
    """Return the value of each field of the schema, by its name."""
    occurrences = {field.name: [] for field in schema}  # type: dict[str, list[t.Any]]
    for number, wire_type, value in fields(message):
        field = field_by_number.get(number)
        if field is None:
            continue
        if wire_type != field.wire_type:
            problem = "it is damaged ({0} in a {1} has wire type {2})"
            raise ValueError(problem.format(field.name, message_name, wire_type))
        occurrences[field.name].append(field.read(value))
    return {field.name: _field_value(occurrences[field.name], field, message_name) for field in schema}


def _field_value(occurrences, field, message_name):
    # type: (list[t.Any], Field, str) -> t.Any
    """Return a list for a repeated field, and otherwise its only value, or None for an absent optional one."""
    if field.label == REPEATED:
        return occurrences
    if len(occurrences) == 1:
        return occurrences[0]
    if not occurrences and field.label == OPTIONAL:
        return None
    raise ValueError("it is damaged (a {0} has {1} {2})".format(message_name, len(occurrences), field.name))


def _signed(value):
    # type: (int) -> int
    """Decode an int64. Times before 1970 are negative."""
    if value >= (1 << 63):
        return value - (1 << 64)
    return value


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


# The schema: services/meta/internal/meta.proto, 0.10 to 1.8. Times and durations are in nanoseconds.

NUMBER = FieldType(VARINT, int)
SIGNED = FieldType(VARINT, _signed)
FLAG = FieldType(VARINT, bool)
PRIVILEGE = FieldType(VARINT, _privilege)
TEXT = FieldType(BYTES, _text)

NODE = _message_type(
    "NodeInfo",
    (1, "id", NUMBER, REQUIRED),
    (2, "host", TEXT, REQUIRED),
    (3, "tcp_host", TEXT, OPTIONAL),
)
SHARD = _message_type(
    "ShardInfo",
    (1, "id", NUMBER, REQUIRED),
)
GROUP = _message_type(
    "ShardGroupInfo",
    (1, "id", NUMBER, REQUIRED),
    (2, "start_ns", SIGNED, REQUIRED),
    (3, "end_ns", SIGNED, REQUIRED),
    (4, "deleted_ns", SIGNED, REQUIRED),
    (5, "shards", SHARD, REPEATED),
    (6, "truncated_ns", SIGNED, OPTIONAL),
)
SUBSCRIPTION = _message_type(
    "SubscriptionInfo",
    (1, "name", TEXT, REQUIRED),
    (2, "mode", TEXT, REQUIRED),
    (3, "destinations", TEXT, REPEATED),
)
POLICY = _message_type(
    "RetentionPolicyInfo",
    (1, "name", TEXT, REQUIRED),
    (2, "duration_ns", SIGNED, REQUIRED),
    (3, "shard_group_duration_ns", SIGNED, REQUIRED),
    (4, "replica_n", NUMBER, REQUIRED),
    (5, "groups", GROUP, REPEATED),
    (SUBSCRIPTIONS_FIELD, "subscriptions", SUBSCRIPTION, REPEATED),
    (FUTURE_LIMIT_FIELD, "future_write_limit_ns", SIGNED, OPTIONAL),
    (PAST_LIMIT_FIELD, "past_write_limit_ns", SIGNED, OPTIONAL),
)
QUERY = _message_type(
    "ContinuousQueryInfo",
    (1, "name", TEXT, REQUIRED),
    (2, "query", TEXT, REQUIRED),
)
DATABASE = _message_type(
    "DatabaseInfo",
    (1, "name", TEXT, REQUIRED),
    (2, "default_policy", TEXT, REQUIRED),
    (POLICIES_FIELD, "policies", POLICY, REPEATED),
    (QUERIES_FIELD, "continuous_queries", QUERY, REPEATED),
)
GRANT = _message_type(
    "UserPrivilege",
    (1, "name", TEXT, REQUIRED),
    (2, "privilege", PRIVILEGE, REQUIRED),
)
USER = _message_type(
    "UserInfo",
    (1, "name", TEXT, REQUIRED),
    (2, "hash", TEXT, REQUIRED),
    (3, "admin", FLAG, REQUIRED),
    (4, "grants", GRANT, REPEATED),
)
METASTORE = _message_type(
    "Data",
    (2, "index", NUMBER, REQUIRED),
    (3, "cluster_id", NUMBER, REQUIRED),
    (DATABASES_FIELD, "databases", DATABASE, REPEATED),
    (USERS_FIELD, "users", USER, REPEATED),
    (MAX_GROUP_ID_FIELD, "max_shard_group_id", NUMBER, REQUIRED),
    (MAX_SHARD_ID_FIELD, "max_shard_id", NUMBER, REQUIRED),
    (10, "data_nodes", NODE, REPEATED),
    (11, "meta_nodes", NODE, REPEATED),
)
