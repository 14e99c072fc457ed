# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Makes a full backup of a cluster with influxd-ctl, and verifies that it can be read and has the points of every shard.

The manual of InfluxDB Enterprise describes the files, and InfluxDB 1.5 and later reads and writes the same (cmd/influxd/backup_util).
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import gzip
import os

from ..._errors import FleetError, name_list
from ..._host.error_output import failure_text
from ..._host.paths import free_space, list_dir, os_path, path_text
from ..api.metadata import INTERNAL
from ..storage.backup import (
    broken,
    digest,
    make_empty,
    read_manifest,
    read_marker,
    read_tar,
    refuse_foreign,
    write_marker,
)
from .influxd_ctl import InfluxdCtl

try:
    from typing import Any, Callable, Dict, List, Optional, Set, Tuple  # noqa: F401 (read by type comments)

    Found = Dict[str, Any]
except ImportError:  # Python 2.7 on the node has no typing
    pass

KIND = "cluster"
"""The kind recorded in a verified backup's marker."""

SPARE = 64 << 20
"""Bytes that have to stay free."""


def backup(params, meta, run_command, clock, check_mode):
    # type: (Found, Any, Callable[[List[str]], Any], Callable[[], float], bool) -> Found
    """Return the result of influxdb_cluster_backup. meta: the MetaNode to query; clock: seconds since 1970."""
    dest = os_path(params["dest"])
    marker = verify(dest) if params["verify_only"] else read_marker(dest, KIND)
    if marker:
        return _result(False, dest, marker)
    refuse_foreign(dest)
    program = InfluxdCtl(params, run_command, "backup")
    program.require_usable(meta, dest)
    written = written_shards(meta)
    _refuse_full_disk(dest, written)
    if check_mode:
        return _result(True, dest, None)
    marker = _take_backup(dest, program, meta, written, int(clock()))
    write_marker(dest, marker)
    return _result(True, dest, marker)


def _result(changed, dest, marker):
    # type: (bool, str, Optional[Found]) -> Found
    """kept is the marker's content, or None in check mode."""
    found = marker or {"files": {}}
    return {
        "changed": changed,
        "path": path_text(dest),
        "manifest": path_text(os.path.join(dest, os_path(found["manifest"]))) if marker else None,
        "databases": found.get("databases", []),
        "shards": found.get("shards", 0),
        "unconfirmed": found.get("unconfirmed", []),
        "bytes": sum(file["bytes"] for file in found["files"].values()),
        "strategy": found.get("strategy"),
        "taken_at": found.get("taken_at"),
    }


def _refuse_full_disk(dest, written):
    # type: (str, List[Found]) -> None
    """Require space for one replica of each shard. A meta node with a full disk stops serving."""
    needed = sum(max(owner["size"] or 0 for owner in shard["owners"]) for shard in written)
    free = free_space(dest)["free"]
    if free < needed + SPARE:
        raise FleetError(
            "{0} has {1} MiB free".format(path_text(dest), free >> 20),
            "{0} MiB for the data of the cluster".format((needed + SPARE) >> 20),
            "choose a directory with more disk space, on another disk or another meta node",
            reason="disk",
        )


def _take_backup(dest, program, meta, written, now):
    # type: (str, InfluxdCtl, Any, List[Found], int) -> Found
    """Take the backup and return the marker's content."""
    make_empty(dest)
    result = program.run(
        dest,
        "a backup of the whole cluster",
        "check that every data node is up and the disk is not full, and run again",
    )
    if not any(name.endswith(".manifest") for name in list_dir(dest)):
        raise FleetError(
            "influxd-ctl ended without an error and left no backup: {0}".format(failure_text(result)),
            "a manifest",
            "see the log of the meta node",
        )
    found = verify(dest)
    shards = meta.shards()
    left = {shard["id"] for shard in shards}
    written = [shard for shard in written if shard["id"] in left]  # Others were dropped or expired meanwhile.
    missing = ["{id} ({database})".format(**shard) for shard in written if shard["id"] not in found["numbers"]]
    if missing:
        raise broken(dest, "it lacks the points of shards that the cluster has: {0}".format(name_list(missing)))
    # Early versions of InfluxDB Enterprise report no sizes, so only the backup shows which shards have points.
    unsized = [
        one for one in shards if one["database"] != INTERNAL and all(owner["size"] is None for owner in one["owners"])
    ]
    written += [shard for shard in unsized if shard["id"] in found["numbers"] and shard not in written]
    found["unconfirmed"] = [shard["id"] for shard in unsized if shard["id"] not in found["numbers"]]
    places = [{key: shard[key] for key in ("database", "retention_policy", "start", "expires")} for shard in written]
    return dict(found, kind=KIND, written=places, strategy=" ".join(program.options), taken_at=now)


def written_shards(meta):
    # type: (Any) -> List[Found]
    """Return the shards that have points. One that was made ahead of time has no size on any data node."""
    silent = {member["address"] for member in meta.members() if member["version"] is None}
    return [shard for shard in meta.shards() if shard["database"] != INTERNAL and _is_written(shard["owners"], silent)]


def _is_written(owners, silent):
    # type: (List[Found], Set[str]) -> bool
    """Return whether a shard may have points. A data node that is down reports no size."""
    return any(owner["size"] for owner in owners) or (
        bool(owners) and all(owner["address"] in silent for owner in owners)
    )


def verify(dest):
    # type: (str) -> Found
    """Read every file in the manifest. numbers: ids of the shards with points; files: name -> size and digest."""
    names = list_dir(dest)
    files, shards = read_manifest(dest, names, lambda manifest: _read_files(dest, manifest))
    [manifest] = [path_text(name) for name in names if name.endswith(".manifest")]
    return {
        "manifest": manifest,
        "files": {name: digest(os.path.join(dest, os_path(name))) for name in files + [manifest]},
        "databases": sorted(set(shards.values())),
        "shards": len(shards),
        "numbers": sorted(shards),
    }


def _read_files(dest, manifest):
    # type: (str, Found) -> Tuple[List[str], Dict[int, str]]
    """Return the names of the files, and the database of each shard with points."""
    if manifest["limited"]:
        raise broken(dest, "it covers only part of the cluster")
    meta = os.path.join(dest, os_path(manifest["meta"]["fileName"]))
    if not os.path.isfile(meta) or os.path.getsize(meta) < max(manifest["meta"]["size"], 1):
        raise broken(meta, "it is missing or truncated")
    entries = manifest["files"] or []
    shards = {int(entry["shardID"]): entry["database"] for entry in entries if _members(dest, entry)}
    return [manifest["meta"]["fileName"]] + [entry["fileName"] for entry in entries], shards


def _members(dest, entry):
    # type: (str, Found) -> List[str]
    """Return the files in the archive of a shard.

    One that was never written may be sent as nothing at all (InfluxDB Enterprise 1.0, manual).
    """
    path = os.path.join(dest, os_path(entry["fileName"]))
    if not os.path.isfile(path):
        raise broken(path, "it is missing")
    members = read_tar(path, gzip.open)[0] if entry["size"] else []
    prefix = "{0}/{1}/{2}/".format(entry["database"], entry["policy"], entry["shardID"])
    for name in members:
        if not name.startswith(prefix):
            raise broken(path, "it holds {0}".format(name))
    return members
