# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The metadata of InfluxDB 2, read from its bolt and SQLite files. Tokens and password hashes never reach a name or a message."""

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

from ..._errors import FleetError
from ..._host import files, links
from ..._host.paths import path_text
from ..._host.store import native
from ..formats import bolt, meta_file
from ..formats.keys import printable

try:
    from typing import Any, Collection, Dict, Iterator, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

ORGANIZATIONS, BUCKETS, USERS, TASKS, DASHBOARDS = (
    b"organizationsv1",
    b"bucketsv1",
    b"usersv1",
    b"tasksv1",
    b"dashboardsv2",
)
TOKENS, V1_USERS, V1_PASSWORDS = b"authorizationsv1", b"legacy/authorizationsv1", b"legacy/authorizationPasswordv1"
MAPPINGS, DEFAULT_MAPPINGS = b"dbrpv1", b"dbrpdefaultv1"
SCRAPERS, MIGRATIONS, METASTORE, META_DB = b"scraperv2", b"migrationsv1", b"v1_tsm1_metadata", b"meta.db"
PASSWORDS, MEMBERSHIPS = b"userspasswordv1", b"userresourcemappingsv1"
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
"""The objects that are also looked up through the API."""
TITLES = {LISTED[TOKENS]: "description", LISTED[V1_USERS]: "token", LISTED[MAPPINGS]: "database"}
"""The field that stands for the name."""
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
OPAQUE = {
    PASSWORDS: "The password of user",
    V1_PASSWORDS: "The password of v1 authorization",
    DEFAULT_MAPPINGS: "The default DBRP mapping",
    b"secretsv1": "Secret",
}
VOLATILE = (
    "updatedAt",
    "latestCompleted",
    "latestScheduled",
    "latestSuccess",
    "latestFailure",
    "lastRunStatus",
    "lastRunError",
)
MIGRATED = ("shardGroupDuration", "token", "hashedToken", "permissions")
"""Migrations rewrite these. What they mean is compared instead."""
ADDED_PERMISSIONS = ("annotations", "notebooks", "remotes", "replications")
"""The migrations of 2.1 and 2.2 grant these to operator and all-access tokens."""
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
SQLITE_ATTEMPTS, SQLITE_PAUSE = 50, 0.01
ID_LENGTH = 16
POLICY = "autogen"
"""The storage engine holds each bucket as a database, named after its id, with this policy."""
_shared = getattr(sys, "intern", None) or intern  # type: ignore[name-defined]  # noqa: F821  # pylint: disable=undefined-variable
"""Several readings of the metadata share their names and digests in memory."""
_canonical = json.JSONEncoder(sort_keys=True).encode


def name_of(kind, key, record):
    # type: (str, str, Dict[str, Any]) -> str
    """Return an object's name in messages, given its stored record or that of the API. The token of a v1 authorization is a user name."""
    title = record.get(TITLES.get(kind, "name"))
    return str(_shared('{0} "{1}" ({2})'.format(kind, title, key) if title else "{0} {1}".format(kind, key)))


def hashed(token):
    # type: (Any) -> str
    """Return a token as 2.8 and later store it."""
    return "$influxdb2-sha256$" + to_native(base64.urlsafe_b64encode(hashlib.sha256(to_bytes(token)).digest()))


def token_hash(record):
    # type: (Dict[str, Any]) -> str
    return hashed(record["token"]) if record.get("token") else str(record.get("hashedToken", ""))


def allows(record, action, kind):
    # type: (Dict[str, Any], str, str) -> bool
    """Return whether an authorization permits an action on the resources of all organizations."""
    resources = [one["resource"] for one in record.get("permissions") or () if one["action"] == action]
    return any(one["type"] == kind and not one.get("id") and not one.get("orgID") for one in resources)


class Store(object):
    """The content of a bolt file. Unless whole, it lacks the indexes and logs, and must not be written. only: the buckets to read."""

    def __init__(self, path, whole=False, only=()):
        # type: (str, bool, Collection[bytes]) -> None
        self.path = path
        names = None if whole else only or set(LISTED).union(OTHER_RECORDS, OPAQUE, (MIGRATIONS, METASTORE))
        try:
            with io.open(path, "rb", buffering=0) as stream:
                self.root, self.transaction = bolt.read(stream, names)
        except (EnvironmentError, ValueError) as error:
            raise self._unreadable(getattr(error, "strerror", error))

    def _unreadable(self, why):
        # type: (Any) -> FleetError
        return FleetError("{0} cannot be read: {1}".format(path_text(self.path), why), "the bolt file of InfluxDB 2")

    def record(self, bucket, key):
        # type: (bytes, str) -> Dict[str, Any]
        """Return a JSON object, or {}."""
        return self._decoded(bucket, self.root.get(bucket, {}).get(to_bytes(key), b"{}"))

    def each(self, bucket):
        # type: (bytes) -> Iterator[Tuple[str, Dict[str, Any]]]
        """Yield the keys and JSON objects of a bucket in order. All objects together take several times the size of the file."""
        for key in sorted(self.root.get(bucket, ())):
            yield printable(key), self._decoded(bucket, self.root[bucket][key])

    def records(self, bucket):
        # type: (bytes) -> Dict[str, Dict[str, Any]]
        return dict(self.each(bucket))

    def _decoded(self, bucket, value):
        # type: (bytes, bytes) -> Dict[str, Any]
        try:
            found = json.loads(value.decode("utf-8"))
            return dict(native(found) if sys.version_info[0] == 2 else found)
        except (ValueError, TypeError):
            raise self._unreadable("a record in {0} is damaged".format(to_native(bucket)))

    def put(self, bucket, key, record):
        # type: (bytes, str, Dict[str, Any]) -> None
        self.root[bucket][to_bytes(key)] = to_bytes(json.dumps(record, separators=(",", ":")))

    def write(self, path, owner):
        # type: (str, Tuple[int, int, int]) -> None
        """Replace a file that no server has open. owner: uid, gid and mode."""
        with links.inside(links.resolve(path)) as safe, files.replacing(safe) as target:
            bolt.write(target, self.root, self.transaction + 1)
            with links.held(safe + files.NEW, follow=False) as written, io.open(written, "rb") as stream:
                if not bolt.holds(stream, self.root):
                    raise FleetError("The metadata for {0} differs when it is read back".format(path_text(path)))
            os.fchown(target.fileno(), owner[0], owner[1])
            os.fchmod(target.fileno(), owner[2])

    def migrations(self):
        # type: () -> int
        return len(self.root.get(MIGRATIONS, ()))

    def meta_db(self):
        # type: () -> bytes
        """Return the databases and shard groups of the storage engine, in the format of 1.x."""
        return bytes(self.root.get(METASTORE, {}).get(META_DB, b""))

    def metastore(self):
        # type: () -> Dict[str, Any]
        return meta_file.parse_metastore(self.meta_db(), "The shard metadata in " + path_text(self.path))

    def policies(self):
        # type: () -> Dict[str, Dict[str, Any]]
        """Return each bucket's retention policy, with the shard groups that are not deleted."""
        return {
            database["name"]: dict(
                policy, shard_groups=[one for one in policy["shard_groups"] if one["deleted_ns"] is None]
            )
            for database in self.metastore()["databases"]
            for policy in database["retention_policies"]
            if policy["name"] == POLICY
        }

    def authorization(self, token):
        # type: (str) -> Dict[str, Any]
        """Return the record of a token, or {}."""
        wanted = hashed(token)
        return next((one for _key, one in self.each(TOKENS) if token_hash(one) == wanted), {})

    def listed(self):
        # type: () -> List[str]
        """Return the objects that the API lists: not the tasks of checks, nor what a deleted organization or user has left."""
        owners = {printable(key) for bucket in (ORGANIZATIONS, USERS) for key in self.root.get(bucket, ())} | {None}
        return [
            name_of(kind, key, record)
            for bucket, kind in LISTED.items()
            for key, record in self.each(bucket)
            if owners.issuperset(map(record.get, ("orgID", "userID")))
            and (bucket != TASKS or record.get("type", "system") == "system")
        ]

    def opaque_items(self):
        # type: () -> Iterator[Tuple[str, str]]
        """Yield the name and a digest of each value that is no record."""
        for bucket, kind in OPAQUE.items():
            for key, value in self.root.get(bucket, {}).items():
                yield " ".join([kind, printable(key[:ID_LENGTH]), printable(key[ID_LENGTH:])]).rstrip(), _digest(value)

    def items(self):
        # type: () -> Iterator[Tuple[str, Any]]
        """Yield the name and the definition of every object, or a digest of that."""
        for bucket, kind in list(LISTED.items()) + list(OTHER_RECORDS.items()):
            for key, record in self.each(bucket):
                yield name_of(kind, key, record), digest(record)
        for name, value in self.opaque_items():
            yield name, value
        for key, policy in self.policies().items():
            name = name_of("bucket", key, self.record(BUCKETS, key))
            yield "The retention of " + name, (policy["duration_ns"], policy["shard_group_duration_ns"])
            for group in policy["shard_groups"]:
                for shard in group["shards"]:
                    yield "Shard {0}/{1}/{2}".format(key, POLICY, shard), (group["start_ns"], group["end_ns"])


def _digest(content):
    # type: (bytes) -> str
    return str(_shared(hashlib.sha256(content).hexdigest()[:30]))


def digest(record):
    # type: (Dict[str, Any]) -> str
    """Return a text that changes with what a record defines, but not with a migration or a task's progress."""
    return _digest(_canonical(_definition(record)).encode("ascii"))


def _definition(record):
    # type: (Dict[str, Any]) -> Any
    if "permissions" not in record:
        return dict({key: record[key] for key in set(record).difference(VOLATILE, MIGRATED)}, token=record.get("token"))
    granted = [
        (one["action"], one["resource"])
        for one in record["permissions"] or ()
        if one["resource"]["type"] not in ADDED_PERMISSIONS
    ]
    permissions = {(action, one["type"], one.get("id") or "", one.get("orgID") or "") for action, one in granted}
    return [record.get(key) for key in ("status", "orgID", "userID")] + [token_hash(record), sorted(permissions)]


def sqlite_content(path):
    # type: (str) -> bytes
    """Return an SQLite file as it is between two transactions: unchanged around a moment at which it has no journal.

    The journal of a crashed server stays until its next start, so in the end the file is taken as it is.
    """
    with links.held(path) as safe, io.open(safe, "rb", buffering=0) as stream:
        content = stream.read()
        for _attempt in range(SQLITE_ATTEMPTS):
            is_written = os.path.exists(os.path.realpath(path) + "-journal")
            stream.seek(0)
            earlier, content = content, stream.read()
            if content == earlier and not is_written:
                break
            time.sleep(SQLITE_PAUSE)
    return content


def tables(path):
    # type: (str) -> Dict[str, List[Dict[str, Any]]]
    """Return the rows of an SQLite file by table; none if it is missing, as before 2.1. A copy is read, so the server is never blocked."""
    if not os.path.exists(path):
        return {}
    try:
        import sqlite3
    except ImportError:
        raise FleetError("The node's Python has no module sqlite3", remedy="install its complete standard library")
    with tempfile.NamedTemporaryFile(prefix="dbfleet-") as copy:
        copy.write(sqlite_content(path))
        copy.flush()
        try:
            with contextlib.closing(sqlite3.connect(copy.name)) as database:
                database.row_factory = sqlite3.Row
                present = {row[0] for row in database.execute("SELECT name FROM sqlite_master")}
                rows = {
                    name: list(database.execute("SELECT * FROM " + name))
                    for name in ["migrations"] + list(TABLES)
                    if name in present
                }
                return {name: [native(dict(zip(row.keys(), row))) for row in found] for name, found in rows.items()}
        except sqlite3.Error as error:
            raise FleetError("{0} cannot be read: {1}".format(path_text(path), error), "the SQLite file of InfluxDB 2")


def table_items(found):
    # type: (Dict[str, List[Dict[str, Any]]]) -> Dict[str, Any]
    """Return the definition of each object by name, given the result of tables()."""
    rows = [(kind, row) for table, kind in TABLES.items() for row in found.get(table, ())]
    return {name_of(kind, row["id"], row): [row.get(column) for column in COLUMNS] for kind, row in rows}
