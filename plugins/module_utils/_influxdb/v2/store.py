# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The metadata of InfluxDB 2, read from its bolt and SQLite files.

Each object has a name for messages, and a definition. The definition changes when a client edits the object, but not
when a task makes progress or a known migration rewrites the record. So two readings can be compared across an upgrade.
Tokens and password hashes never reach a name or a message. Compared are the kinds of objects in the tables below, each
bucket's retention and each shard's time range. A kind that a later version adds goes unnoticed.

A bolt file groups its keys in "buckets", which are not those of InfluxDB. An argument named bucket is such a group.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import base64
import contextlib
import hashlib
import io
import json
import os
import sys
import tempfile
import time

from ansible.module_utils.common.text.converters import to_bytes, to_native

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host import files, links
from ..._host.paths import path_text
from ..._host.store import native
from ..formats import bolt, meta_file
from ..formats.keys import printable

# The buckets of the bolt file
ORGANIZATIONS = b"organizationsv1"
BUCKETS = b"bucketsv1"
USERS = b"usersv1"
PASSWORDS = b"userspasswordv1"
MEMBERSHIPS = b"userresourcemappingsv1"
TOKENS = b"authorizationsv1"
V1_USERS = b"legacy/authorizationsv1"
V1_PASSWORDS = b"legacy/authorizationPasswordv1"
MAPPINGS = b"dbrpv1"
DEFAULT_MAPPINGS = b"dbrpdefaultv1"
TASKS = b"tasksv1"
DASHBOARDS = b"dashboardsv2"
SCRAPERS = b"scraperv2"
MIGRATIONS = b"migrationsv1"
METASTORE = b"v1_tsm1_metadata"

META_DB = b"meta.db"
"""The key of the storage engine's metadata in METASTORE."""
POLICY = "autogen"
"""The storage engine holds each bucket as a database, named after its id, with this policy."""
ID_LENGTH = 16

LISTED = {
    ORGANIZATIONS: "Organization",
    BUCKETS: "Bucket",
    USERS: "User",
    TOKENS: "Token",
    V1_USERS: "V1 authorization",
    MAPPINGS: "DBRP mapping",
    TASKS: "Task",
    DASHBOARDS: "Dashboard",
}
"""The kinds of objects that are also looked up through the API."""
TITLES = {LISTED[TOKENS]: "description", LISTED[V1_USERS]: "token", LISTED[MAPPINGS]: "database"}
"""By kind, the field that stands for the name. The token of a v1 authorization is a user name."""
OTHER_RECORDS = {
    b"dashboardcellviewsv1": "Dashboard cell",
    b"labelsv1": "Label",
    b"variablesv1": "Variable",
    b"telegrafv1": "Telegraf configuration",
    b"checksv1": "Check",
    b"notificationEndpointv1": "Notification endpoint",
    b"notificationRulev1": "Notification rule",
    MEMBERSHIPS: "Membership",
    b"v1_pkger_stacks": "Stack",
    SCRAPERS: "Scraper",
}
"""The other kinds that are stored as JSON objects."""
OPAQUE = {
    PASSWORDS: "The password of user",
    V1_PASSWORDS: "The password of v1 authorization",
    DEFAULT_MAPPINGS: "The default DBRP mapping",
    b"secretsv1": "Secret",
}
"""The kinds that are compared as bytes. Their keys begin with an id."""

VOLATILE = (
    "updatedAt",
    "latestCompleted",
    "latestScheduled",
    "latestSuccess",
    "latestFailure",
    "lastRunStatus",
    "lastRunError",
)
"""The fields of a record that are no part of its definition."""
MIGRATED = ("shardGroupDuration", "token", "hashedToken", "permissions")
"""Migrations rewrite these. What they mean is compared instead."""
ADDED_PERMISSIONS = ("annotations", "notebooks", "remotes", "replications")
"""The migrations of 2.1 and 2.2 grant these to operator and all-access tokens."""
DIGEST_LENGTH = 30

# The SQLite file
TABLES = {"notebooks": "Notebook", "annotations": "Annotation", "remotes": "Remote", "replications": "Replication"}
COLUMNS = (
    "name",
    "spec",
    "summary",
    "message",
    "remote_url",
    "remote_api_token",
    "remote_id",
    "local_bucket_id",
    "remote_bucket_id",
)
"""The columns that every version has, and that only clients change."""
SQLITE_ATTEMPTS = 50
SQLITE_PAUSE = 0.01

_intern = getattr(sys, "intern", None) or intern  # type: ignore[name-defined]  # noqa: F821  # pylint: disable=undefined-variable
"""Several readings of the metadata share their names and digests in memory."""
_canonical_json = json.JSONEncoder(sort_keys=True).encode


def name_of(kind, key, record):
    # type: (str, str, dict[str, t.Any]) -> str
    """Return an object's name in messages, given its stored record or that of the API."""
    title = record.get(TITLES.get(kind, "name"))
    if title:
        name = '{0} "{1}" ({2})'.format(kind, title, key)
    else:
        name = "{0} {1}".format(kind, key)
    return str(_intern(name))


def hashed(token):
    # type: (str) -> str
    """Return a token as 2.8 and later store it."""
    checksum = hashlib.sha256(to_bytes(token)).digest()
    return "$influxdb2-sha256$" + to_native(base64.urlsafe_b64encode(checksum))


def token_hash(record):
    # type: (dict[str, t.Any]) -> str
    """Return the hash of an authorization's token, whether that is stored in plain text or hashed."""
    if record.get("token"):
        return hashed(record["token"])
    return str(record.get("hashedToken", ""))


def allows(record, action, resource_type):
    # type: (dict[str, t.Any], str, str) -> bool
    """Return whether an authorization permits an action on all resources of a type, in all organizations."""
    permissions = record.get("permissions") or ()
    resources = [permission["resource"] for permission in permissions if permission["action"] == action]
    for resource in resources:
        is_limited = resource.get("id") or resource.get("orgID")
        if resource["type"] == resource_type and not is_limited:
            return True
    return False


class Store(object):
    """The content of a bolt file, in memory. Raises FleetError if the file, or later a record, cannot be read.

    By default it has the buckets that are compared, without indexes and logs. only: read just these buckets.
    whole: read everything. Only a whole store may be written.
    """

    def __init__(self, path, whole=False, only=()):
        # type: (str, bool, t.Collection[bytes]) -> None
        self.path = path
        if whole:
            buckets = None  # type: t.Optional[t.Collection[bytes]]
        elif only:
            buckets = only
        else:
            buckets = set(LISTED).union(OTHER_RECORDS, OPAQUE, (MIGRATIONS, METASTORE))
        try:
            with io.open(path, "rb", buffering=0) as stream:
                self.root, self.transaction = bolt.read(stream, buckets)
        except (EnvironmentError, ValueError) as error:
            raise self._unreadable(getattr(error, "strerror", error))

    def _unreadable(self, cause):
        # type: (object) -> FleetError
        return FleetError("{0} cannot be read: {1}".format(path_text(self.path), cause), "the bolt file of InfluxDB 2")

    def record(self, bucket, key):
        # type: (bytes, str) -> dict[str, t.Any]
        """Return the JSON object under a key, or {}."""
        value = self.root.get(bucket, {}).get(to_bytes(key), b"{}")
        return self._decoded(bucket, value)

    def each(self, bucket):
        # type: (bytes) -> t.Iterator[tuple[str, dict[str, t.Any]]]
        """Yield the keys and JSON objects of a bucket, ordered by key."""
        # One at a time, because all objects together take several times the size of the file.
        for key in sorted(self.root.get(bucket, ())):
            yield printable(key), self._decoded(bucket, self.root[bucket][key])

    def records(self, bucket):
        # type: (bytes) -> dict[str, dict[str, t.Any]]
        """Return all JSON objects of a bucket by key."""
        return dict(self.each(bucket))

    def _decoded(self, bucket, value):
        # type: (bytes, bytes) -> dict[str, t.Any]
        try:
            record = json.loads(value.decode("utf-8"))
            if sys.version_info[0] == 2:
                record = native(record)
            return dict(record)
        except (ValueError, TypeError):
            raise self._unreadable("a record in {0} is damaged".format(to_native(bucket)))

    def put(self, bucket, key, record):
        # type: (bytes, str, dict[str, t.Any]) -> None
        """Store a JSON object, in memory only."""
        self.root[bucket][to_bytes(key)] = to_bytes(json.dumps(record, separators=(",", ":")))

    def write(self, path, owner):
        # type: (str, tuple[int, int, int]) -> None
        """Replace a file that no server has open, after reading the new one back. owner: uid, gid and mode."""
        uid, gid, mode = owner
        with links.inside(links.resolve(path)) as safe, files.replacing(safe) as target:
            bolt.write(target, self.root, self.transaction + 1)
            with links.held(safe + files.NEW, follow=False) as written, io.open(written, "rb") as stream:
                if not bolt.holds(stream, self.root):
                    raise FleetError("The metadata for {0} differs when it is read back".format(path_text(path)))
            os.fchown(target.fileno(), uid, gid)
            os.fchmod(target.fileno(), mode)

    def migrations(self):
        # type: () -> int
        """Return the number of schema migrations that the file has had."""
        return len(self.root.get(MIGRATIONS, ()))

    def meta_db(self):
        # type: () -> bytes
        """Return the databases and shard groups of the storage engine, in the format of 1.x."""
        return bytes(self.root.get(METASTORE, {}).get(META_DB, b""))

    def metastore(self):
        # type: () -> dict[str, t.Any]
        """Return meta_db(), parsed."""
        return meta_file.parse_metastore(self.meta_db(), "The shard metadata in " + path_text(self.path))

    def policies(self):
        # type: () -> dict[str, dict[str, t.Any]]
        """Return each bucket's retention policy by the bucket's id, with the shard groups that are not deleted."""
        policies = {}
        for database in self.metastore()["databases"]:
            for policy in database["retention_policies"]:
                if policy["name"] == POLICY:
                    live_groups = [group for group in policy["shard_groups"] if group["deleted_ns"] is None]
                    policies[database["name"]] = dict(policy, shard_groups=live_groups)
        return policies

    def authorization(self, token):
        # type: (str) -> dict[str, t.Any]
        """Return the record of a token, or {}."""
        wanted_hash = hashed(token)
        for _key, record in self.each(TOKENS):
            if token_hash(record) == wanted_hash:
                return record
        return {}

    def listed(self):
        # type: () -> list[str]
        """Return the names of the objects that the API lists."""
        # None stands for a record that names no organization or user.
        owner_ids = {None}  # type: set[t.Optional[str]]
        for bucket in (ORGANIZATIONS, USERS):
            owner_ids.update(printable(key) for key in self.root.get(bucket, ()))

        names = []
        for bucket, kind in LISTED.items():
            for key, record in self.each(bucket):
                if record.get("orgID") not in owner_ids or record.get("userID") not in owner_ids:
                    continue  # left by a deleted organization or user
                if bucket == TASKS and record.get("type", "system") != "system":
                    continue  # the task of a check
                names.append(name_of(kind, key, record))
        return names

    def opaque_items(self):
        # type: () -> t.Iterator[tuple[str, str]]
        """Yield the name and a digest of each value that is no JSON object."""
        for bucket, kind in OPAQUE.items():
            for key, value in self.root.get(bucket, {}).items():
                name = " ".join([kind, printable(key[:ID_LENGTH]), printable(key[ID_LENGTH:])])
                yield name.rstrip(), _short_digest(value)

    def items(self):
        # type: () -> t.Iterator[tuple[str, t.Any]]
        """Yield the name and the definition of every object, or a digest of that."""
        for bucket, kind in list(LISTED.items()) + list(OTHER_RECORDS.items()):
            for key, record in self.each(bucket):
                yield name_of(kind, key, record), digest(record)
        for name, value_digest in self.opaque_items():
            yield name, value_digest
        for bucket_id, policy in self.policies().items():
            name = name_of("bucket", bucket_id, self.record(BUCKETS, bucket_id))
            yield "The retention of " + name, (policy["duration_ns"], policy["shard_group_duration_ns"])
            for group in policy["shard_groups"]:
                for shard_id in group["shards"]:
                    yield "Shard {0}/{1}/{2}".format(bucket_id, POLICY, shard_id), (group["start_ns"], group["end_ns"])


def digest(record):
    # type: (dict[str, t.Any]) -> str
    """Return a text that changes with what a record defines, but not with a migration or a task's progress."""
    if "permissions" in record:
        definition = _canonical_json(_authorization_definition(record))
    else:
        definition = _canonical_json(_definition(record))
    return _short_digest(definition.encode("ascii"))


def _short_digest(content):
    # type: (bytes) -> str
    return str(_intern(hashlib.sha256(content).hexdigest()[:DIGEST_LENGTH]))


def _definition(record):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    """Return the fields that define a record other than an authorization. Its token counts as it is stored."""
    definition = {field: record[field] for field in set(record).difference(VOLATILE, MIGRATED)}
    definition["token"] = record.get("token")
    return definition


def _authorization_definition(record):
    # type: (dict[str, t.Any]) -> list[t.Any]
    """Return an authorization's status, owners, token hash and permissions, without those that migrations add."""
    permissions = set()
    for permission in record["permissions"] or ():
        resource = permission["resource"]
        if resource["type"] in ADDED_PERMISSIONS:
            continue
        permissions.add((permission["action"], resource["type"], resource.get("id") or "", resource.get("orgID") or ""))
    return [record.get("status"), record.get("orgID"), record.get("userID"), token_hash(record), sorted(permissions)]


# The SQLite file


def sqlite_content(path):
    # type: (str) -> bytes
    """Return an SQLite file as it is between two transactions: unchanged around a moment at which it has no journal.

    The journal of a crashed server stays until its next start, so in the end the file is taken as it is.
    """
    with links.held(path) as safe, io.open(safe, "rb", buffering=0) as stream:
        content = stream.read()
        for _attempt in range(SQLITE_ATTEMPTS):
            has_journal = os.path.exists(os.path.realpath(path) + "-journal")
            earlier_content = content
            stream.seek(0)
            content = stream.read()
            if content == earlier_content and not has_journal:
                break
            time.sleep(SQLITE_PAUSE)
    return content


def tables(path):
    # type: (str) -> dict[str, list[dict[str, t.Any]]]
    """Return the rows of "migrations" and of TABLES, by table. Return {} if the file is missing, as before 2.1."""
    if not os.path.exists(path):
        return {}
    try:
        import sqlite3
    except ImportError:
        raise FleetError("The node's Python has no module sqlite3", remedy="install its complete standard library")
    # A copy is read, so that the server is never blocked.
    with tempfile.NamedTemporaryFile(prefix="dbfleet-") as copy:
        copy.write(sqlite_content(path))
        copy.flush()
        try:
            with contextlib.closing(sqlite3.connect(copy.name)) as database:
                database.row_factory = sqlite3.Row
                return _read_tables(database)
        except sqlite3.Error as error:
            raise FleetError("{0} cannot be read: {1}".format(path_text(path), error), "the SQLite file of InfluxDB 2")


def _read_tables(database):
    # type: (t.Any) -> dict[str, list[dict[str, t.Any]]]
    existing = {name for (name,) in database.execute("SELECT name FROM sqlite_master")}
    rows_by_table = {}
    for table in ["migrations"] + list(TABLES):
        if table in existing:
            rows = database.execute("SELECT * FROM " + table)
            rows_by_table[table] = [native(dict(zip(row.keys(), row))) for row in rows]
    return rows_by_table


def table_items(rows_by_table):
    # type: (dict[str, list[dict[str, t.Any]]]) -> dict[str, t.Any]
    """Return the definition of each object by name, given the result of tables()."""
    definitions = {}
    for table, kind in TABLES.items():
        for row in rows_by_table.get(table, ()):
            definitions[name_of(kind, row["id"], row)] = [row.get(column) for column in COLUMNS]
    return definitions
