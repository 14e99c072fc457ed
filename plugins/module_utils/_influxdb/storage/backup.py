# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Takes a backup with influxd, and verifies that it is readable and complete.

The exit code is not enough: 0.10 writes empty files for b1 and bz1 shards, and a portable restore skips a missing
archive. Both report success (observed). So every archive is read to its end. The metadata must list each expected
database and shard, and unless only metadata is backed up, each such shard that is on disk must have an archive.
What has expired or was dropped in the meantime is not expected, and a backup that fails over it is taken again.

A marker with the digests of all files is written last. A later run keeps a marked backup. It fails if that has changed,
or lacks a requested database. Only a directory that is empty, or marked as unfinished, is ever cleared.
The TSM files in an archive are not decoded.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import errno
import gzip
import io
import json
import os
import re
import struct
import time
import zlib

from ... import _annotations as t
from ..._errors import FleetError
from ..._host.command import TIMED_OUT
from ..._host.error_output import failure_text
from ..._host.files import digest_of
from ..._host.paths import os_path, path_text, unreadable
from ..._host.store import native, replace, write_json
from ..formats.meta_file import content_of, load, only_database, parse_metastore, shards_of
from ..formats.protobuf import BYTES, encode, fields, last_values
from ..formats.shard import present
from . import tar_archive

Shard = t.Tuple[str, str, int]
"""Database, policy and shard id."""

KINDS = ("metadata", "portable", "legacy", "none")
MARKER = "verified.json"
UNFINISHED = "unfinished"
"""Marks a backup in progress."""
OWN_FILES = (MARKER, MARKER + ".new", UNFINISHED)
INTERNAL = "_internal"
"""The database of the server's own statistics."""
ATTEMPTS = 3
"""How often a backup is begun while shards vanish under it."""
READ_SIZE = 1024 * 1024
SHARD_FILE = re.compile(r"^(.+)\.(\d{5,})\.(\d\d)$")
"""The archive of a shard in a legacy backup: DATABASE.POLICY.ID.NN."""
METASTORE_FIELD = 1
"""The protobuf field of a portable backup's .meta file that holds the metastore (cmd/influxd/backup_util)."""
REMEDY = (
    "check that influxd serves backups on that host and port (the top-level bind-address) and that"
    " the binary matches the running version: the backup protocol changed in 1.5"
)


Contents = collections.namedtuple("Contents", ["metastore", "file_counts"])
"""What a backup holds: its parsed metastore, and for each Shard with an archive the number of files in that."""
Archive = collections.namedtuple("Archive", ["members", "size"])
"""The names of the files in a tar archive, and its uncompressed size."""


# Taking a backup


def backup(params, run_command, clock, check_mode):
    # type: (dict[str, t.Any], t.Callable[[list[str]], t.Any], t.Callable[[], float], bool) -> dict[str, t.Any]
    """Return the result of influxdb_backup. clock returns seconds since 1970."""
    started = clock()
    kind = params["kind"]
    if params.get("only_database") and kind != "portable":
        problem = "only_database is set for a backup of the kind {0}".format(kind)
        raise FleetError(problem, "kind portable", "correct kind")
    if kind == "none":
        return _result(params, marker=None, changed=False, seconds=0.0)

    dest = os_path(params["dest"])
    params = dict(params, dest=dest)
    if params["data_dir"]:
        params["data_dir"] = os_path(params["data_dir"])
    if params["verify_only"]:
        verified = dict(verify(params, started), taken_at=None)
        return _result(params, verified, changed=False, seconds=clock() - started)
    existing = read_marker(dest, kind)
    if existing:
        _refuse_other_database(dest, existing, params.get("only_database"))
        _refuse_missing_databases(params, existing)
        return _result(params, existing, changed=False, seconds=clock() - started)
    refuse_foreign(dest)
    if check_mode:
        return _result(params, marker=None, changed=True, seconds=clock() - started)

    verified = despite_removals(lambda: _take(params, run_command, clock), lambda: _live_shards(params["data_dir"]))
    marker = dict(verified, kind=kind, taken_at=int(started))
    if params.get("only_database"):
        marker["only_database"] = params["only_database"]
    write_marker(dest, marker)
    return _result(params, marker, changed=True, seconds=clock() - started)


def _refuse_other_database(dest, marker, database):
    # type: (str, dict[str, t.Any], t.Optional[str]) -> None
    """Fail if the existing backup is of a single database, and another one or all are requested."""
    saved = marker.get("only_database")
    if saved and saved != database:
        problem = "{0} holds a backup of only the database {1}".format(path_text(dest), saved)
        raise FleetError(problem, remedy="set dest to another directory")


def _refuse_missing_databases(params, marker):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> None
    """Fail if the existing backup lacks a requested database. It may lack later shards, as it lacks all later writes."""
    dest = params["dest"]
    names = sorted(os_path(name) for name in marker["files"])
    if params["kind"] == "portable":
        metastore = read_manifest(dest, names, lambda manifest: _metastore_of(dest, manifest))
    else:
        metastore = read_legacy(dest, names, with_shards=False).metastore
    listed = {database["name"] for database in metastore["databases"]}
    missing = set(_remaining_databases(params, metastore)) - listed
    if params["kind"] == "legacy":
        missing |= _uncopied_databases(marker, metastore).intersection(_databases_to_copy(params, metastore))
    if missing:
        problem = "{0} holds a backup without the database {1!r}".format(path_text(dest), min(missing))
        raise FleetError(problem, remedy="set dest to another directory")


def _uncopied_databases(marker, metastore):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> set[str]
    """Return the databases that had shards, and whose data an existing legacy backup left out."""
    matches = [SHARD_FILE.match(name) for name in marker["files"]]
    handled_ids = {int(match.group(2)) for match in matches if match}.union(marker["absent"])
    shards = shards_of(metastore)
    copied = {database for database, _policy, shard_id in shards if shard_id in handled_ids}
    # A database whose shards had no files yet left no archive. The markers of 0.7.0 and earlier have no such list.
    copied.update(marker.get("databases", ()))
    return {database for database, _policy, _shard_id in shards} - copied


def despite_removals(take, list_shards):
    # type: (t.Callable[[], dict[str, t.Any]], t.Callable[[], set[t.Any]]) -> dict[str, t.Any]
    """Return take(). Repeat it if it fails while a shard expires or is dropped.

    The vendor's tools list the shards first, and fail on one that is gone when its turn comes.
    """
    for _attempt in range(ATTEMPTS - 1):
        shards_before = list_shards()
        try:
            return take()
        except FleetError:
            if shards_before.issubset(list_shards()):
                raise
    return take()


def _live_shards(data_dir):
    # type: (t.Optional[str]) -> set[str]
    return set(present(data_dir)) if data_dir else set()


def _take(params, run_command, clock):
    # type: (dict[str, t.Any], t.Callable[[list[str]], t.Any], t.Callable[[], float]) -> dict[str, t.Any]
    """Take a backup of the requested kind. Return the result of verify(), and for a legacy one the copied databases."""
    dest = params["dest"]
    make_empty(dest)
    execute(backup_command(params), params["timeout"], run_command)
    if params.get("only_database"):
        _reduce_metadata(dest, params["only_database"])
    if params["kind"] != "legacy":
        return verify(params, clock())
    metastore = read_legacy(dest, sorted(_listed(dest)), with_shards=False).metastore
    databases = _databases_to_copy(params, metastore)
    for database in databases:
        execute(backup_command(params, database), params["timeout"], run_command)
    return dict(verify(params, clock()), databases=databases)


def _databases_to_copy(params, metastore):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> list[str]
    """Return the databases whose data a legacy backup gets."""
    if params["databases"]:
        return _remaining_databases(params, metastore)
    return [database["name"] for database in metastore["databases"] if database["name"] != INTERNAL]


def _result(params, marker, changed, seconds):
    # type: (dict[str, t.Any], t.Optional[dict[str, t.Any]], bool, float) -> dict[str, t.Any]
    """Return the module's result. marker is None if nothing was verified."""
    verified = marker or {"files": {}, "shards": 0, "absent": [], "empty": [], "taken_at": None}
    return {
        "changed": changed,
        "kind": params["kind"],
        "path": path_text(params["dest"]) if params["dest"] else params["dest"],
        "files": len(verified["files"]),
        "bytes": sum(file["bytes"] for file in verified["files"].values()),
        "shards": verified["shards"],
        "absent": verified["absent"],
        "empty": verified["empty"],
        "taken_at": verified["taken_at"],
        "verified": marker is not None,
        "seconds": round(seconds, 3),
    }


def _reduce_metadata(dest, database):
    # type: (str, str) -> None
    """Leave in a portable backup's metastore only what a restore of one database's data needs.

    influxd saves the whole metastore, even with -db.
    """
    manifest = read_manifest(dest, _listed(dest), dict)
    path = os.path.join(dest, os_path(manifest["meta"]["fileName"]))
    unpack_meta(path, manifest["meta"]["size"])  # fails if it is damaged
    values = last_values(content_of(path))
    reduced = only_database(values[METASTORE_FIELD], database)
    values[METASTORE_FIELD] = reduced
    replace(path, b"".join(encode(number, value) for number, value in sorted(values.items())))
    manifest["meta"]["size"] = len(reduced)
    write_json(os.path.splitext(path)[0] + ".manifest", manifest)


def backup_command(params, legacy_database=None):
    # type: (dict[str, t.Any], t.Optional[str]) -> list[str]
    """Return the first command of a backup, or the one for a database of a legacy backup."""
    # Without -database or -portable, influxd backs up only the metastore.
    command = [params["program"], "backup"]
    if params["kind"] == "portable":
        command.append("-portable")
    if params.get("only_database"):
        command += ["-db", os_path(params["only_database"])]
    if legacy_database is not None:
        command += ["-database", os_path(legacy_database)]
    return command + ["-host", params["host"], params["dest"]]


def execute(argv, timeout, run_command, expected="a backup", remedy=REMEDY, stall_timeout=3600):
    # type: (list[str], t.Optional[int], t.Callable[..., t.Any], str, str, int) -> t.Any
    """Run a command and return its result. Raises FleetError if it fails or times out.

    timeout limits the total seconds. If it is None, stall_timeout limits the seconds without I/O.
    """
    # 1.5 and later retry for four minutes, and a hung server blocks any version indefinitely.
    # A limit of 0 is none. run_command then ends a stalled command itself.
    command = ["timeout", "-k", "10", str(timeout or 0)] + argv
    if timeout is None:
        result = run_command(command, stall_timeout=stall_timeout)
        limit = "{0} seconds without progress".format(stall_timeout)
    else:
        result = run_command(command)
        limit = "{0} seconds".format(timeout)
    if result.rc == 0:
        return result
    reason = "timed out after " + limit if result.rc == TIMED_OUT else "exit code {0}".format(result.rc)
    problem = "{0} failed ({1}): {2}".format(path_text(" ".join(argv)), reason, failure_text(result))
    raise FleetError(problem, expected, remedy)


# The directory and its markers


def refuse_foreign(dest):
    # type: (str) -> None
    """Fail if a directory has content, unless that is an unfinished backup."""
    if not os.path.isdir(dest):
        return
    names = os.listdir(dest)
    if names and UNFINISHED not in names:
        raise FleetError(
            "{0} is not empty, and holds no backup of this module".format(path_text(dest)),
            "a dedicated directory for this backup",
            "set dest to a new directory, or use verify_only to check an existing backup",
        )


def make_empty(dest):
    # type: (str) -> None
    """Create or clear the directory, and mark it as in progress."""
    if not os.path.isdir(dest):
        os.makedirs(dest, 0o700)
    os.chmod(dest, 0o700)
    open(os.path.join(dest, UNFINISHED), "w").close()
    for name in os.listdir(dest):
        if name != UNFINISHED:
            os.remove(os.path.join(dest, name))


def write_marker(dest, content):
    # type: (str, dict[str, t.Any]) -> None
    """Write the marker last and atomically. It means that the backup is verified and synced."""
    write_json(os.path.join(dest, MARKER), content, durable=True)
    os.remove(os.path.join(dest, UNFINISHED))


def read_marker(dest, kind):
    # type: (str, str) -> t.Optional[dict[str, t.Any]]
    """Return the marker's content, or None. Fail if the verified backup has changed since."""
    path = os.path.join(dest, MARKER)
    if not os.path.exists(path):
        return None
    try:
        with open(path) as stream:
            content = native(json.load(stream))
        marked_kind = content["kind"]
        marked_files = sorted(content["files"].items())
    except (ValueError, KeyError, TypeError, AttributeError) as error:
        raise broken(path, "it cannot be understood ({0})".format(error))
    if marked_kind != kind:
        raise broken(dest, "it holds a backup of the kind {0}".format(marked_kind))
    for name, marked_digest in marked_files:
        file_path = os.path.join(dest, os_path(name))
        if digest(file_path) != marked_digest:
            raise broken(file_path, "it has changed since the backup was verified")
    return content


def digest(path):
    # type: (str) -> t.Optional[dict[str, t.Any]]
    """Return the size and SHA-256 of a file, or None if it is missing."""
    if not os.path.isfile(path):
        return None
    return {"bytes": os.path.getsize(path), "sha256": digest_of(path)}


def broken(path, cause):
    # type: (str, str) -> FleetError
    """Return the error for an invalid backup, or one of its files."""
    return FleetError(
        "{0} is not a valid backup: {1}".format(path_text(path), cause),
        "a complete and readable backup",
        "take and verify a new backup in another directory",
    )


# Verification


def verify(params, now):
    # type: (dict[str, t.Any], float) -> dict[str, t.Any]
    """Read the whole backup, and raise FleetError unless it is complete.

    Return files (size and digest by name), shards (a count), and the ids of absent and of empty shards.
    """
    dest = params["dest"]
    kind = params["kind"]
    names = sorted(name for name in _listed(dest) if name not in OWN_FILES)
    for name in names:
        if name.endswith(".pending"):
            raise broken(os.path.join(dest, name), "influxd did not finish it")
    if kind == "portable":
        contents = read_portable(dest, names)
    else:
        contents = read_legacy(dest, names, with_shards=kind == "legacy")

    expected = expected_shards(params["shards"], now)
    expected -= _removed_shards(params, contents.metastore, expected)
    # A new backup may lack a named database's first shard, if that was created while another database was copied.
    if kind == "legacy" and (params["verify_only"] or not params["databases"]):
        expected |= _shards_of_unarchived_databases(params, contents)
    check_known(dest, contents.metastore, expected, _remaining_databases(params, contents.metastore))
    absent_ids = []  # type: list[int]
    if kind != "metadata":
        absent_ids = check_complete(dest, set(contents.file_counts), expected, params["data_dir"])
    empty_ids = [shard_id for (_database, _policy, shard_id), count in contents.file_counts.items() if count == 0]
    return {
        "files": {path_text(name): digest(os.path.join(dest, name)) for name in names},
        "shards": len(contents.file_counts),
        "absent": absent_ids,
        "empty": sorted(empty_ids),
    }


def _shards_of_unarchived_databases(params, contents):
    # type: (dict[str, t.Any], Contents) -> set[Shard]
    """Return the shards of the requested databases that have no archive. A legacy backup's metadata lists all databases."""
    archived = {database for database, _policy, _shard_id in contents.file_counts}
    if archived and not params["databases"]:  # a backup of some databases is valid
        return set()
    unarchived = set(_databases_to_copy(params, contents.metastore)) - archived
    return {shard for shard in shards_of(contents.metastore) if shard[0] in unarchived}


def expected_shards(shards, now):
    # type: (list[dict[str, t.Any]], float) -> set[Shard]
    """Return the shards that a backup must have. Those of _internal and expired ones are optional."""
    # Times in this format compare like their texts.
    now_text = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(now))
    expected = set()
    try:
        for shard in shards:
            if shard["database"] == INTERNAL:
                continue
            if shard.get("expiry") and shard["expiry"] <= now_text:
                continue
            expected.add((shard["database"], shard["policy"], int(shard["id"])))
    except KeyError as error:
        raise FleetError("A shard has no {0}".format(error), "database, policy and id of each", "correct shards")
    return expected


def _removed_shards(params, metastore, expected):
    # type: (dict[str, t.Any], dict[str, t.Any], set[Shard]) -> set[Shard]
    """Return the expected shards that had expired or were dropped when the backup's metastore was read."""
    unlisted = expected - shards_of(metastore)
    # Retention marks a group as deleted before it removes the files. DROP removes the files first, and leaves no mark.
    removed = unlisted & shards_of(metastore, deleted=True)
    for database, policy, shard_id in unlisted:
        was_known = shard_id <= metastore["max_shard_id"]
        if was_known and _is_gone(params, os.path.join(database, policy, str(shard_id))):
            removed.add((database, policy, shard_id))
    return removed


def _remaining_databases(params, metastore):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> list[str]
    """Return the expected databases, except those that neither a new backup nor the data directory has any more."""
    if params["verify_only"]:  # an earlier backup may predate a database that has no points yet
        return list(params["databases"])
    listed = {database["name"] for database in metastore["databases"]}
    return [name for name in params["databases"] if name in listed or not _is_gone(params, name)]


def _is_gone(params, path):
    # type: (dict[str, t.Any], str) -> bool
    """Return whether the server's data directory is known, and lacks a path."""
    data_dir = params["data_dir"]
    if not data_dir or not os.path.isdir(data_dir):
        return False
    return not os.path.lexists(os.path.join(data_dir, os_path(path)))


def _listed(dest):
    # type: (str) -> list[str]
    try:
        return os.listdir(dest)
    except OSError as error:
        if error.errno == errno.EACCES:  # which says nothing about the backup
            raise unreadable(dest, error)
        raise broken(dest, "it cannot be read ({0})".format(error.strerror))


def check_known(dest, metastore, expected, databases):
    # type: (str, dict[str, t.Any], set[Shard], list[str]) -> None
    """Fail unless the backup's metadata lists these databases and shards.

    Stale metadata reuses shard ids after a restore, and mixes up databases (observed).
    """
    listed_databases = {database["name"] for database in metastore["databases"]}
    expected_databases = set(databases).union(database for database, _policy, _shard_id in expected)
    for name in sorted(expected_databases):
        if name not in listed_databases:
            raise broken(dest, "its metadata does not list the database {0!r}".format(name))
    unlisted_shards = expected - shards_of(metastore)
    if unlisted_shards:
        name, policy, shard_id = min(unlisted_shards)
        raise broken(dest, "its metadata does not list shard {0} of {1!r}, policy {2!r}".format(shard_id, name, policy))


def check_complete(dest, archived, expected, data_dir):
    # type: (str, set[Shard], set[Shard], t.Optional[str]) -> list[int]
    """Fail unless each expected shard has an archive, or is known not to be on disk. Return the ids of the latter."""
    if data_dir and not os.path.isdir(data_dir):
        problem = "There is no directory {0}".format(data_dir)
        raise FleetError(problem, "the server's data directory", "correct data_dir")
    absent_ids = []
    for database, policy, shard_id in sorted(expected - archived):
        # A precreated shard has no directory yet, and gets no archive (observed). Without data_dir, none is excused.
        if not data_dir or os.path.exists(os.path.join(data_dir, os_path(database), os_path(policy), str(shard_id))):
            raise broken(dest, "shard {0} of {1!r}, policy {2!r} is missing".format(shard_id, database, policy))
        absent_ids.append(shard_id)
    return sorted(absent_ids)


# The two formats


def read_legacy(dest, names, with_shards):
    # type: (str, list[str], bool) -> Contents
    """Read the metastore of a legacy backup, and if with_shards its archives. names: its files, sorted."""
    meta_names = [name for name in names if re.match(r"^meta\.\d\d$", name)]
    if not meta_names:
        raise broken(dest, "it has no meta.00")
    # All must be readable. influxd restores the last one.
    metastores = [load(os.path.join(dest, name)) for name in meta_names]
    if not with_shards:
        return Contents(metastores[-1], {})

    file_counts = {}
    for name in names:
        match = SHARD_FILE.match(name)
        if match:
            path = os.path.join(dest, name)
            members = read_tar(path, open).members
            shard = shard_of(path, path_text(match.group(1)), int(match.group(2)), members)
            file_counts[shard] = len(members)
    return Contents(metastores[-1], file_counts)


def shard_of(path, prefix, shard_id, members):
    # type: (str, str, int, list[str]) -> Shard
    """Return the shard of a legacy archive. prefix (DATABASE.POLICY) and shard_id are from the archive's name."""
    # Names may contain dots, so only the paths inside tell the database from the policy. Otherwise the last dot does.
    if not members:
        database, _dot, policy = prefix.rpartition(".")
        return database, policy, shard_id
    first_member = members[0]  # DATABASE/POLICY/ID/FILE
    database, _slash, below_database = first_member.partition("/")
    policy, _slash, below_policy = below_database.partition("/")
    member_id, _slash, _file_name = below_policy.partition("/")
    if prefix != "{0}.{1}".format(database, policy) or member_id != str(shard_id):
        raise broken(path, "it holds {0}".format(first_member))
    return database, policy, shard_id


def read_portable(dest, names):
    # type: (str, list[str]) -> Contents
    """Read the metastore and archives that the manifest of a portable backup lists."""
    return read_manifest(dest, names, lambda manifest: _portable_contents(dest, manifest))


def _metastore_of(dest, manifest):
    # type: (str, dict[str, t.Any]) -> dict[str, t.Any]
    return unpack_meta(os.path.join(dest, os_path(manifest["meta"]["fileName"])), manifest["meta"]["size"])


def _portable_contents(dest, manifest):
    # type: (str, dict[str, t.Any]) -> Contents
    metastore = _metastore_of(dest, manifest)
    file_counts = {}
    for entry in manifest["files"] or []:
        shard = (entry["database"], entry["policy"], entry["shardID"])
        file_counts[shard] = read_archive(os.path.join(dest, os_path(entry["fileName"])), entry["size"])
    return Contents(metastore, file_counts)


def read_manifest(dest, names, understand):
    # type: (str, list[str], t.Callable[[dict[str, t.Any]], t.Any]) -> t.Any
    """Find the only manifest and return understand(manifest). A key that it misses makes the manifest invalid."""
    manifests = [name for name in names if name.endswith(".manifest")]
    if len(manifests) != 1:
        raise broken(dest, "it has {0} manifests".format(len(manifests)))
    path = os.path.join(dest, manifests[0])
    try:
        with io.open(path, encoding="utf-8") as stream:
            return understand(native(json.load(stream)))
    except (ValueError, KeyError, TypeError) as error:
        raise broken(path, "it cannot be understood ({0})".format(error))


def unpack_meta(path, size):
    # type: (str, int) -> dict[str, t.Any]
    """Return the parsed metastore in a .meta file. size: the bytes that it must have."""
    if not os.path.isfile(path):
        raise broken(path, "it is missing")
    with open(path, "rb") as stream:
        message = portable_metastore(path, stream.read())
    if len(message) != size:
        raise broken(path, "it does not hold {0} bytes of metadata, as the manifest says".format(size))
    return parse_metastore(message, path_text(path))


def portable_metastore(path, content):
    # type: (str, bytes) -> bytes
    """Return the bare metastore in the content of a .meta file."""
    try:
        metastores = [value for number, kind, value in fields(content) if number == METASTORE_FIELD and kind == BYTES]
    except ValueError as error:
        raise broken(path, str(error))
    if len(metastores) != 1:
        raise broken(path, "it does not hold one metastore")
    return bytes(metastores[0])


def read_archive(path, size):
    # type: (str, int) -> int
    """Check a compressed archive's uncompressed size, and return its number of files."""
    if not os.path.isfile(path):
        raise broken(path, "it is missing")
    archive = read_tar(path, gzip.open)
    if archive.size != size:
        raise broken(path, "it unpacks to {0} bytes, the manifest says {1}".format(archive.size, size))
    return len(archive.members)


def read_tar(path, opener):
    # type: (str, t.Callable[[str, str], t.Any]) -> Archive
    """Read a tar archive to its end. Raises FleetError if it is empty, truncated or damaged."""
    if not os.path.getsize(path):
        raise broken(path, "it is empty. Backups omit b1 and bz1 shards; convert them with influx_tsm")
    try:
        stream = opener(path, "rb")
        try:
            members = list(tar_archive.file_names(stream))
            # gzip verifies its checksum only at the end of the stream.
            while stream.read(READ_SIZE):
                pass
            return Archive(members, stream.tell())
        finally:
            stream.close()
    except (EnvironmentError, EOFError, ValueError, zlib.error, struct.error) as error:
        raise broken(path, "it cannot be read completely ({0})".format(error))
