# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reports the progress of a join, and what the host lacks for a new one."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import socket

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host.command import run_command
from ..._host.run_state import disk
from ..._http.addresses import is_local
from ..._packages import installed
from ..formats import meta_file
from ..metastore import stored_metadata
from . import archive_install, directories, record

CONNECT_TIMEOUT = 5
COMPACTION_FACTOR = 1.5
"""The peak size of the data directory, relative to the server's data."""

# Imported values stay in the barely compressed WAL until a shard's cache reaches cache-snapshot-memory-size or turns
# cold. The WAL's peak is the smaller of two estimates: relative to the server's data, and by shard.
WAL_FACTOR = 10
WAL_BYTES_PER_SHARD = 25 << 20


def inspect(params):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    """Return the result of influxdb_join_info."""
    state_dir = params["state_dir"]
    checks = {}
    progress = {}
    try:
        join = record.load(state_dir)
        if params["check"]:
            checks = _check(params["check"], state_dir)
        if join:
            progress = _progress(join, state_dir)
    except EnvironmentError as error:
        message = "The server's directories cannot be read: {0}".format(error)
        raise FleetError(message, remedy="check the paths and run as root")
    return {"changed": False, "join": progress, "checks": checks}


def _progress(join, state_dir):
    # type: (dict[str, t.Any], str) -> dict[str, t.Any]
    """Return a join's phase, where the server's data is now, its metadata, and what a rollback starts from."""
    source = {part: directories.location(directory) for part, directory in join["directories"].items()}
    damaged = record.damaged(join)
    if damaged:
        metastore = {"databases": [], "users": []}  # type: dict[str, t.Any]
    else:
        metastore = meta_file.load(os.path.join(source["meta_dir"], "meta.db"))

    progress = {key: join[key] for key in ("id", "phase", "began", "context")}
    if join["phase"] in record.INSTALLED and not damaged and os.path.isfile(join["config_path"]):
        progress["configs"] = {
            "saved": record.saved_config(join),
            "joined": os.path.join(record.backup_dir(state_dir, join), record.NODE_CONFIG),
            "current": join["config_path"],
        }
        progress["package"] = join["old_packages"][0]["path"]
        progress["timeout"] = join["ready"]["timeout"]
    return dict(progress, source=source, damaged=damaged, metadata=stored_metadata.to_api_metadata(metastore))


def _check(params, state_dir):
    # type: (dict[str, t.Any], str) -> dict[str, t.Any]
    """Return what the host lacks for a new join. params: the option check."""
    described = directories.describe(params)
    needed = _needed_bytes(described)
    missing_files = [path for path in params["files"] if not os.path.isfile(path)]
    unresolved = [name for name in params["names"] if not _resolves(name)]
    foreign_addresses = [address for address in params["addresses"] if not is_local(address)]
    return {
        "obstacles": directories.obstacles(described, [state_dir] + params["files"]),
        "package_obstacle": _package_obstacle(params["packages"], params["binary"], run_command),
        "missing_files": missing_files,
        "needed_bytes": sum(needed.values()),
        "disks": _disks(needed),
        "unresolved": unresolved,
        "foreign_addresses": foreign_addresses,
        "unreachable": _unreachable(params["endpoints"], unresolved),
    }


def _package_obstacle(names, binary, run):
    # type: (list[str], t.Optional[str], t.Callable[..., t.Any]) -> str
    """Return why the packages cannot be removed or an archive cannot replace the binary, or ""."""
    if names:
        is_rpm = installed.package(names[0], run)["manager"] == "rpm"
        if is_rpm:
            removal = run(["rpm", "-e", "--test"] + names)
        else:
            removal = run(["dpkg", "--dry-run", "--log=/dev/null", "--remove"] + names)
        if removal.rc:
            return "{0} cannot be removed: {1}".format(names[0], " ".join(removal.err.split()))
    if binary:
        package = names[0] if names else ""
        try:
            archive_install.describe(binary, package, run)
        except FleetError as error:
            return error.description
    return ""


def _needed_bytes(described):
    # type: (dict[str, t.Any]) -> dict[str, int]
    """Estimate the peak size of the data node's data and WAL directories, by path."""
    data_dir = described["data_dir"]["path"]
    wal_dir = described["wal_dir"]["path"]
    stored_bytes = 0
    shards = set()
    for top in (data_dir, wal_dir):
        for relative_path, size in directories.sizes(top):
            if relative_path.endswith((".tsm", ".wal")):
                stored_bytes += size
                shards.add(os.path.dirname(relative_path))
    return {
        data_dir: int(stored_bytes * COMPACTION_FACTOR),
        wal_dir: min(stored_bytes * WAL_FACTOR, len(shards) * WAL_BYTES_PER_SHARD),
    }


def _disks(needed):
    # type: (dict[str, int]) -> list[dict[str, t.Any]]
    """Return the free and the needed bytes of each file system, with the first of its paths."""
    by_device = {}  # type: dict[int, dict[str, t.Any]]
    for path, size in sorted(needed.items()):
        device = os.stat(os.path.dirname(path)).st_dev
        free = disk(path)["free"]
        if device not in by_device:
            by_device[device] = {"path": path, "free": free, "needed": 0}
        by_device[device]["needed"] += size
    return list(by_device.values())


def _resolves(name):
    # type: (str) -> bool
    try:
        return bool(socket.getaddrinfo(name, None))
    except (socket.error, UnicodeError):
        return False


def _unreachable(endpoints, unresolved):
    # type: (list[str], list[str]) -> list[str]
    """Return each HOST:PORT that accepts no connection, with the error. Unresolved names are reported elsewhere."""
    unreachable = []
    for endpoint in endpoints:
        host, _colon, port = endpoint.rpartition(":")
        host = host.strip("[]")
        if host in unresolved:
            continue
        try:
            socket.create_connection((host, int(port)), CONNECT_TIMEOUT).close()
        except EnvironmentError as error:
            unreachable.append("{0} ({1})".format(endpoint, error))
    return unreachable
