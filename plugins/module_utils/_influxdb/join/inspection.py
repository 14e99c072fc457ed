# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reports the progress of a join, and what the host lacks for a new one."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import os
import socket

from ..._errors import FleetError
from ..._host.command import run_command
from ..._host.run_state import disk
from ..._packages import installed
from ..formats import meta_file
from ..metastore import stored_metadata
from . import archive_install, directories, record

try:
    from typing import Any, Callable, Dict, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

CONNECT_TIMEOUT = 5
COMPACTION_FACTOR = 1.5
WAL_FACTOR, WAL_BYTES_PER_SHARD = 10, 25 << 20
"""Imported values stay in the barely compressed WAL until a shard's cache reaches cache-snapshot-memory-size or turns cold."""


def inspect(params):
    # type: (Dict[str, Any]) -> Dict[str, Any]
    """Return the result of influxdb_join_info."""
    try:
        known = record.load(params["state_dir"])
        checks = params["check"] and _check(params["check"], params["state_dir"])
        return {"changed": False, "join": known and _progress(known, params["state_dir"]), "checks": checks or {}}
    except EnvironmentError as error:
        raise FleetError(
            "The server's directories cannot be read: {0}".format(error), remedy="check the paths and run as root"
        )


def _progress(known, state_dir):
    # type: (Dict[str, Any], str) -> Dict[str, Any]
    source = {part: directories.location(one) for part, one in known["directories"].items()}
    damaged = record.damaged(known)
    stored = {"databases": [], "users": []} if damaged else meta_file.load(os.path.join(source["meta_dir"], "meta.db"))
    found = {key: known[key] for key in ("id", "phase", "context")}
    if known["phase"] in record.INSTALLED and not damaged and os.path.isfile(known["config_path"]):
        joined = os.path.join(record.backup_dir(state_dir, known), record.NODE_CONFIG)
        found["configs"] = {"saved": record.saved_config(known), "joined": joined, "current": known["config_path"]}
        found.update(package=known["old_packages"][0]["path"], timeout=known["ready"]["timeout"])
    return dict(found, source=source, damaged=damaged, metadata=stored_metadata.to_api_metadata(stored))


def _check(params, state_dir):
    # type: (Dict[str, Any], str) -> Dict[str, Any]
    found = directories.describe(params)
    needed = _needed_bytes(found)
    missing_files = [path for path in params["files"] if not os.path.isfile(path)]
    unresolved = [name for name in params["names"] if not _resolves(name)]
    foreign_addresses = [address for address in params["addresses"] if not _is_local(address)]
    return {
        "obstacles": directories.obstacles(found, [state_dir] + params["files"]),
        "package_obstacle": _package_obstacle(params["packages"], params["binary"], run_command),
        "missing_files": missing_files,
        "needed_bytes": sum(needed.values()),
        "disks": _disks(needed),
        "unresolved": unresolved,
        "foreign_addresses": foreign_addresses,
        "unreachable": _unreachable(params["endpoints"], unresolved),
    }


def _package_obstacle(names, binary, run):
    # type: (List[str], Optional[str], Callable[..., Any]) -> str
    """Return why the packages cannot be removed or an archive cannot replace the binary, or ""."""
    if names:
        is_rpm = installed.package(names[0], run)["manager"] == "rpm"
        removal = run(
            (["rpm", "-e", "--test"] if is_rpm else ["dpkg", "--dry-run", "--log=/dev/null", "--remove"]) + names
        )
        if removal.rc:
            return "{0} cannot be removed: {1}".format(names[0], " ".join(removal.err.split()))
    try:
        if binary:
            archive_install.describe(binary, names[0] if names else "", run)
    except FleetError as error:
        return str(error)
    return ""


def _needed_bytes(found):
    # type: (Dict[str, Any]) -> Dict[str, int]
    """Estimate the peak size of the data node's data and WAL directories."""
    data, wal = found["data_dir"]["path"], found["wal_dir"]["path"]
    total, shard_directories = 0, set()
    for top in (data, wal):
        for name, size in directories.sizes(top):
            if name.endswith((".tsm", ".wal")):
                total += size
                shard_directories.add(os.path.dirname(name))
    return {
        data: int(total * COMPACTION_FACTOR),
        wal: min(total * WAL_FACTOR, len(shard_directories) * WAL_BYTES_PER_SHARD),
    }


def _disks(needed):
    # type: (Dict[str, int]) -> List[Dict[str, Any]]
    devices = {}  # type: Dict[int, Dict[str, Any]]
    for path, size in sorted(needed.items()):
        device = os.stat(os.path.dirname(path)).st_dev
        devices.setdefault(device, {"path": path, "free": disk(path)["free"], "needed": 0})["needed"] += size
    return list(devices.values())


def _resolves(name):
    # type: (str) -> bool
    try:
        return bool(socket.getaddrinfo(name, None))
    except (socket.error, UnicodeError):
        return False


def _unreachable(endpoints, unresolved):
    # type: (List[str], List[str]) -> List[str]
    """Return each HOST:PORT that accepts no connection, with the error. A name that does not resolve is reported as that."""
    unreachable = []
    for endpoint in endpoints:
        host, _colon, port = endpoint.rpartition(":")
        if host.strip("[]") in unresolved:
            continue
        try:
            socket.create_connection((host.strip("[]"), int(port)), CONNECT_TIMEOUT).close()
        except EnvironmentError as error:
            unreachable.append("{0} ({1})".format(endpoint, error))
    return unreachable


def _is_local(address):
    # type: (str) -> bool
    """Only an address of this host can be bound. Nothing is sent."""
    try:
        with contextlib.closing(
            socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET, socket.SOCK_DGRAM)
        ) as probe:
            probe.bind((address, 0))
    except socket.error:
        return False
    return True
