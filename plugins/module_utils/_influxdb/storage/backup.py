# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Takes a backup with influxd, and verifies that it is readable and complete.

The exit code is not enough: 0.10 writes empty files for b1 and bz1 shards, and a portable restore skips a missing archive. Both
report success (observed).
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import gzip
import io
import json
import os
import re
import struct
import time
import zlib

from ansible.module_utils.common.text.converters import to_native

from ..._errors import FleetError
from ..._host.command import TIMED_OUT
from ..._host.error_output import failure_text
from ..._host.files import digest_of
from ..._host.paths import os_path, path_text
from ..._host.store import native, replace, write_json
from ..formats.meta_file import BYTES, content_of, encode, fields, load, only_database, parse_metastore, shards_of

try:
    from typing import (  # noqa: F401 (read by type comments)
        Any,
        BinaryIO,
        Callable,
        Dict,
        Iterator,
        List,
        Optional,
        Set,
        Tuple,
    )
except ImportError:  # Python 2.7 on the node has no typing
    pass

KINDS = ("metadata", "portable", "legacy", "none")
MARKER = "verified.json"
BLOCK = 512
CHUNK = 1024 * 1024
UNFINISHED = "unfinished"
"""Marks a backup in progress. Only directories with this marker are ever cleared."""
NOTES = (MARKER, MARKER + ".new", UNFINISHED)
SHARD_FILE = re.compile(r"^(.+)\.(\d{5,})\.(\d\d)$")
REMEDY = (
    "check that influxd serves backups on that host and port (the top-level bind-address) and that"
    " the binary matches the running version: the backup protocol changed in 1.5"
)


def backup(params, run_command, clock, check_mode):
    # type: (Dict[str, Any], Callable[[List[str]], Any], Callable[[], float], bool) -> Dict[str, Any]
    """Return the result of influxdb_backup. clock returns seconds since 1970."""
    started = clock()
    if params.get("only_database") and params["kind"] != "portable":
        raise FleetError(
            "only_database is set for a backup of the kind {0}".format(params["kind"]), "kind portable", "correct kind"
        )
    if params["kind"] == "none":
        return _result(params, False, None, started, started)
    params = dict(params, dest=os_path(params["dest"]), data_dir=params["data_dir"] and os_path(params["data_dir"]))
    if params["verify_only"]:
        return _result(params, False, dict(verify(params, started), taken_at=None), started, clock())
    kept = read_marker(params["dest"], params["kind"])
    if kept:
        return _result(params, False, kept, started, clock())
    refuse_foreign(params["dest"])
    if check_mode:
        return _result(params, True, None, started, clock())
    make_empty(params["dest"])
    for argv in commands(params):
        execute(argv, params["timeout"], run_command)
    if params.get("only_database"):
        _reduce_metadata(params["dest"], params["only_database"])
    kept = dict(verify(params, clock()), kind=params["kind"], taken_at=int(started))
    write_marker(params["dest"], kept)
    return _result(params, True, kept, started, clock())


def _result(params, changed, kept, started, ended):
    # type: (Dict[str, Any], bool, Optional[Dict[str, Any]], float, float) -> Dict[str, Any]
    """kept is the content of the marker, or None if nothing was verified."""
    found = kept or {"files": {}, "shards": 0, "absent": [], "empty": [], "taken_at": None}
    return {
        "changed": changed,
        "kind": params["kind"],
        "path": params["dest"] and path_text(params["dest"]),
        "files": len(found["files"]),
        "bytes": sum(file["bytes"] for file in found["files"].values()),
        "shards": found["shards"],
        "absent": found["absent"],
        "empty": found["empty"],
        "taken_at": found["taken_at"],
        "verified": kept is not None,
        "seconds": round(ended - started, 3),
    }


def commands(params):
    # type: (Dict[str, Any]) -> List[List[str]]
    """Return the commands to run. Without -database or -portable, influxd backs up only the metastore."""
    common = [params["program"], "backup"]
    rest = ["-host", params["host"], params["dest"]]
    if params["kind"] == "portable":
        return [
            common
            + ["-portable"]
            + (["-db", os_path(params["only_database"])] if params.get("only_database") else [])
            + rest
        ]
    databases = params["databases"] if params["kind"] == "legacy" else []
    return [common + rest] + [common + ["-database", os_path(name)] + rest for name in databases]


def _reduce_metadata(dest, database):
    # type: (str, str) -> None
    """influxd saves the whole metastore, even with -db. Leave in it only what a restore of the data needs."""
    manifest = read_manifest(dest, _listed(dest), dict)
    path = os.path.join(dest, os_path(manifest["meta"]["fileName"]))
    unpack_meta(path, manifest["meta"]["size"])  # fails if it is damaged
    parts = {number: value for number, _kind, value in fields(content_of(path))}
    parts[1] = only_database(parts[1], database)
    replace(path, b"".join(encode(*part) for part in sorted(parts.items())))
    manifest["meta"]["size"] = len(parts[1])
    write_json(os.path.splitext(path)[0] + ".manifest", manifest)


def execute(argv, timeout, run_command, expected="a backup", remedy=REMEDY, stall_timeout=3600):
    # type: (List[str], Optional[int], Callable[..., Any], str, str, int) -> Any
    """Run a command with a timeout: 1.5 and later retry for four minutes, and a hung server blocks any version indefinitely.

    timeout limits the total time. If it is None, stall_timeout limits the time without I/O, and timeout(1) only passes the signal on.
    """
    command = ["timeout", "-k", "10", str(timeout or 0)] + argv
    result = run_command(command, stall_timeout=stall_timeout) if timeout is None else run_command(command)
    if result.rc == 0:
        return result
    waited = "{0} seconds without progress".format(stall_timeout) if timeout is None else "{0} seconds".format(timeout)
    reason = "timed out after " + waited if result.rc == TIMED_OUT else "exit code {0}".format(result.rc)
    raise FleetError(
        "{0} failed ({1}): {2}".format(path_text(" ".join(argv)), reason, failure_text(result)), expected, remedy
    )


def refuse_foreign(dest):
    # type: (str) -> None
    names = os.listdir(dest) if os.path.isdir(dest) else []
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
    # type: (str, Dict[str, Any]) -> None
    """Write the marker last and atomically. It means that the backup is verified and synced."""
    write_json(os.path.join(dest, MARKER), content, durable=True)
    os.remove(os.path.join(dest, UNFINISHED))


def read_marker(dest, kind):
    # type: (str, str) -> Optional[Dict[str, Any]]
    """Return the marker's content, or None. Fail if the verified backup has changed since."""
    path = os.path.join(dest, MARKER)
    if not os.path.exists(path):
        return None
    try:
        with open(path) as stream:
            content = native(json.load(stream))
        found, files = content["kind"], sorted(content["files"].items())
    except (ValueError, KeyError, TypeError, AttributeError) as error:
        raise broken(path, "it cannot be understood ({0})".format(error))
    if found != kind:
        raise broken(dest, "it holds a backup of the kind {0}".format(found))
    for name, known in files:
        file = os.path.join(dest, os_path(name))
        if digest(file) != known:
            raise broken(file, "it has changed since the backup was verified")
    return content


def digest(path):
    # type: (str) -> Optional[Dict[str, Any]]
    """Return the size and SHA-256 of a file, or None if it is missing."""
    if not os.path.isfile(path):
        return None
    return {"bytes": os.path.getsize(path), "sha256": digest_of(path)}


def broken(path, what):
    # type: (str, str) -> FleetError
    return FleetError(
        "{0} is not a valid backup: {1}".format(path_text(path), what),
        "a complete and readable backup",
        "take and verify a new backup in another directory",
    )


def verify(params, now):
    # type: (Dict[str, Any], float) -> Dict[str, Any]
    """Read the whole backup. Return files (size and digest by name), shards (a count), and the ids of absent and empty shards."""
    dest, kind = params["dest"], params["kind"]
    names = sorted(name for name in _listed(dest) if name not in NOTES)
    for name in names:
        if name.endswith(".pending"):
            raise broken(os.path.join(dest, name), "influxd did not finish it")
    if kind == "portable":
        metastore, archives = read_portable(dest, names)
    else:
        metastore, archives = read_legacy(dest, names, kind == "legacy")
    expected = expected_shards(params["shards"], now)
    check_known(dest, metastore, expected, params["databases"])
    absent = check_complete(dest, set(archives), expected, params["data_dir"]) if kind != "metadata" else []
    return {
        "files": {path_text(name): digest(os.path.join(dest, name)) for name in names},
        "shards": len(archives),
        "absent": absent,
        "empty": sorted(shard[2] for shard, members in archives.items() if not members),
    }


def expected_shards(shards, now):
    # type: (List[Dict[str, Any]], float) -> Set[Tuple[str, str, int]]
    """Return (database, policy, id) of the required shards. Expired shards are optional."""
    moment = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(now))
    try:
        return {
            (shard["database"], shard["policy"], int(shard["id"]))
            for shard in shards
            if shard["database"] != "_internal" and (shard.get("expiry") or "9") > moment
        }
    except KeyError as error:
        raise FleetError("A shard has no {0}".format(error), "database, policy and id of each", "correct shards")


def _listed(dest):
    # type: (str) -> List[str]
    try:
        return os.listdir(dest)
    except OSError as error:
        raise broken(dest, "it cannot be read ({0})".format(error.strerror))


def check_known(dest, metastore, expected, databases):
    # type: (str, Dict[str, Any], Set[Tuple[str, str, int]], List[str]) -> None
    """Reject stale metadata, which reuses shard ids after a restore and mixes up databases (observed)."""
    known = {database["name"] for database in metastore["databases"]}
    for name in sorted(set(databases) | {shard[0] for shard in expected}):
        if name not in known:
            raise broken(dest, "its metadata does not list the database {0!r}".format(name))
    for name, policy, number in sorted(expected - shards_of(metastore))[:1]:
        raise broken(dest, "its metadata does not list shard {0} of {1!r}, policy {2!r}".format(number, name, policy))


def check_complete(dest, found, expected, data_dir):
    # type: (str, Set[Tuple[str, str, int]], Set[Tuple[str, str, int]], Optional[str]) -> List[int]
    """Require an archive for each shard, except precreated shards that have no directory yet (observed)."""
    if data_dir and not os.path.isdir(data_dir):
        raise FleetError(
            "There is no directory {0}".format(data_dir), "the server's data directory", "correct data_dir"
        )
    absent = sorted(expected - found)
    for database, policy, number in absent:
        if not data_dir or os.path.exists(os.path.join(data_dir, os_path(database), os_path(policy), str(number))):
            raise broken(dest, "shard {0} of {1!r}, policy {2!r} is missing".format(number, database, policy))
    return sorted(shard[2] for shard in absent)


def read_legacy(dest, names, with_shards):
    # type: (str, List[str], bool) -> Tuple[Dict[str, Any], Dict[Tuple[str, str, int], int]]
    """Read the metastore and archives of a legacy backup. influxd restores the last meta.NN."""
    metas = [name for name in names if re.match(r"^meta\.\d\d$", name)]
    if not metas:
        raise broken(dest, "it has no meta.00")
    metastore = [load(os.path.join(dest, name)) for name in metas][-1]
    archives = {}
    for name in names if with_shards else []:
        found = SHARD_FILE.match(name)
        if found:
            path = os.path.join(dest, name)
            members, _size = read_tar(path, open)
            archives[shard_of(path, path_text(found.group(1)), int(found.group(2)), members)] = len(members)
    return metastore, archives


def shard_of(path, prefix, number, members):
    # type: (str, str, int, List[str]) -> Tuple[str, str, int]
    """Identify an archive's shard. Names may contain dots, so use the paths inside, or the last dot if it is empty."""
    if members:
        database, policy, inside = (members[0].split("/") + ["", ""])[:3]
        if (prefix, str(number)) != ("{0}.{1}".format(database, policy), inside):
            raise broken(path, "it holds {0}".format(members[0]))
        return database, policy, number
    database, _dot, policy = prefix.rpartition(".")
    return database, policy, number


def read_portable(dest, names):
    # type: (str, List[str]) -> Tuple[Dict[str, Any], Dict[Tuple[str, str, int], int]]
    """Read the metastore and archives that the manifest of a portable backup lists."""
    return read_manifest(dest, names, lambda manifest: _portable(dest, manifest))


def _portable(dest, manifest):
    # type: (str, Dict[str, Any]) -> Tuple[Dict[str, Any], Dict[Tuple[str, str, int], int]]
    metastore = unpack_meta(os.path.join(dest, os_path(manifest["meta"]["fileName"])), manifest["meta"]["size"])
    archives = {}
    for entry in manifest["files"] or []:
        shard = (entry["database"], entry["policy"], entry["shardID"])
        archives[shard] = read_archive(os.path.join(dest, os_path(entry["fileName"])), entry["size"])
    return metastore, archives


def read_manifest(dest, names, understand):
    # type: (str, List[str], Callable[[Dict[str, Any]], Any]) -> Any
    """Find the only manifest and return understand(manifest)."""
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
    # type: (str, int) -> Dict[str, Any]
    """Extract the metastore from field 1 of a .meta file (cmd/influxd/backup_util)."""
    if not os.path.isfile(path):
        raise broken(path, "it is missing")
    with open(path, "rb") as stream:
        content = stream.read()
    try:
        metastore = [value for number, kind, value in fields(content) if (number, kind) == (1, BYTES)]
    except ValueError as error:
        raise broken(path, str(error))
    if len(metastore) != 1 or len(metastore[0]) != size:
        raise broken(path, "it does not hold {0} bytes of metadata, as the manifest says".format(size))
    return parse_metastore(metastore[0], path_text(path))


def read_archive(path, size):
    # type: (str, int) -> int
    """Check an archive's uncompressed size and return its number of files."""
    if not os.path.isfile(path):
        raise broken(path, "it is missing")
    members, unpacked = read_tar(path, gzip.open)
    if unpacked != size:
        raise broken(path, "it unpacks to {0} bytes, the manifest says {1}".format(unpacked, size))
    return len(members)


def read_tar(path, opener):
    # type: (str, Callable[[str, str], Any]) -> Tuple[List[str], int]
    """Return the names and size of a tar archive. Unlike tarfile, this detects truncation between two members."""
    if not os.path.getsize(path):
        raise broken(path, "it is empty. Backups omit b1 and bz1 shards; convert them with influx_tsm")
    try:
        stream = opener(path, "rb")
        try:
            members = list(tar_members(stream))
            while stream.read(CHUNK):
                pass
            return members, stream.tell()
        finally:
            stream.close()
    except (EnvironmentError, EOFError, ValueError, zlib.error, struct.error) as error:
        raise broken(path, "it cannot be read completely ({0})".format(error))


def tar_members(stream):
    # type: (BinaryIO) -> Iterator[str]
    """List the member names, including long and non-ASCII ones from pax headers."""
    long_name = None
    while True:
        header = _block(stream)
        if not header.strip(b"\0"):
            break
        size, kind = _tar_size(header), header[156:157]
        padded = -(-size // BLOCK) * BLOCK
        if kind == b"x":
            found = re.search(br"^\d+ path=([^\n]*)\n", stream.read(padded)[:size], re.MULTILINE)
            long_name = found.group(1) if found else None
            continue
        if kind in (b"0", b"\0"):
            yield to_native(long_name or _tar_name(header))
        long_name = None
        stream.seek(padded, 1)
    if _block(stream).strip(b"\0"):
        raise ValueError("no end-of-archive marker")


def _tar_size(header):
    # type: (bytes) -> int
    total = sum(bytearray(header[:148] + b" " * 8 + header[156:]))
    if total != int(header[148:156].strip(b"\0 ") or b"0", 8):
        raise ValueError("a damaged header")
    return int(header[124:136].strip(b"\0 ") or b"0", 8)


def _block(stream):
    # type: (BinaryIO) -> bytes
    block = stream.read(BLOCK)
    if len(block) != BLOCK:
        raise ValueError("it is truncated")
    return block


def _tar_name(header):
    # type: (bytes) -> bytes
    name, prefix = header[:100].rstrip(b"\0"), b""
    if header[257:263] == b"ustar\0":
        prefix = header[345:500].rstrip(b"\0")
    return prefix + b"/" + name if prefix else name
