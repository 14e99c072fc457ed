# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Makes a full backup of a cluster with influxd-ctl, and verifies that it can be read and has every written shard.

The marker is written last: once every shard's archive in the manifest was read, and each shard that had points before
the backup, and still exists, has files in it. A directory with a valid marker is not backed up again.

The values in the archives are not compared with the cluster, and the cluster's own statistics (_internal) may be
missing. Where the meta nodes report no sizes, a shard that is not in the backup is only listed as unconfirmed.

The manual of InfluxDB Enterprise describes the files. InfluxDB 1.5 and later reads and writes the same ones
(cmd/influxd/backup_util).
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import gzip
import os

from ... import _annotations as t
from ..._errors import FleetError, name_list
from ..._host.error_output import failure_text
from ..._host.paths import free_space, list_dir, os_path, path_text
from ..api.metadata import INTERNAL
from ..storage.backup import (
    broken,
    despite_removals,
    digest,
    make_empty,
    read_manifest,
    read_marker,
    read_tar,
    refuse_foreign,
    write_marker,
)
from .influxd_ctl import InfluxdCtl

Marker = t.Dict[str, t.Any]
Shard = t.Dict[str, t.Any]

KIND = "cluster"
"""The kind recorded in a verified backup's marker."""

MIB = 1 << 20
SPARE = 64 * MIB
"""Bytes that have to stay free."""

SHARD_IDS = "numbers"
"""The marker's key for the ids of the shards with points."""
WRITTEN_KEYS = ("database", "retention_policy", "start", "expires")
"""What the marker records of each shard with points."""


def backup(params, meta, run_command, clock, check_mode):
    # type: (dict[str, t.Any], t.Any, t.Callable[[list[str]], t.Any], t.Callable[[], float], bool) -> dict[str, t.Any]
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

    def list_shards():
        # type: () -> set[int]
        return {shard["id"] for shard in meta.shards()}

    marker = despite_removals(lambda: _take_backup(dest, program, meta, written, int(clock())), list_shards)
    write_marker(dest, marker)
    return _result(True, dest, marker)


def _result(changed, dest, marker):
    # type: (bool, str, t.Optional[Marker]) -> dict[str, t.Any]
    """Return the module's result. marker is None in check mode, if there is no backup yet."""
    manifest = None
    if marker:
        manifest = path_text(os.path.join(dest, os_path(marker["manifest"])))
    else:
        marker = {"files": {}}
    return {
        "changed": changed,
        "path": path_text(dest),
        "manifest": manifest,
        "databases": marker.get("databases", []),
        "shards": marker.get("shards", 0),
        "unconfirmed": marker.get("unconfirmed", []),
        "bytes": sum(file["bytes"] for file in marker["files"].values()),
        "strategy": marker.get("strategy"),
        "taken_at": marker.get("taken_at"),
    }


def _refuse_full_disk(dest, written):
    # type: (str, list[Shard]) -> None
    """Require space for the largest replica of each shard. A meta node with a full disk stops serving."""
    needed = SPARE
    for shard in written:
        needed += max(owner["size"] or 0 for owner in shard["owners"])
    free = free_space(dest)["free"]
    if free < needed:
        raise FleetError(
            "{0} has {1} MiB free".format(path_text(dest), free // MIB),
            "{0} MiB for the data of the cluster".format(needed // MIB),
            "choose a directory with more disk space, on another disk or another meta node",
            reason="disk",
        )


def _take_backup(dest, program, meta, written_before, now):
    # type: (str, InfluxdCtl, t.Any, list[Shard], int) -> Marker
    """Take and verify the backup, and return the marker's content. written_before: the shards that must be in it."""
    make_empty(dest)
    remedy = "check that every data node is up and the disk is not full, and run again"
    result = program.run(dest, "a backup of the whole cluster", remedy)
    if not any(name.endswith(".manifest") for name in list_dir(dest)):
        raise FleetError(
            "influxd-ctl ended without an error and left no backup: {0}".format(failure_text(result)),
            "a manifest",
            "see the log of the meta node",
        )
    marker = verify(dest)
    backed_up_ids = marker[SHARD_IDS]

    shards = meta.shards()
    # A shard may have been dropped or have expired meanwhile.
    existing_ids = {shard["id"] for shard in shards}
    written = [shard for shard in written_before if shard["id"] in existing_ids]
    missing = ["{id} ({database})".format(**shard) for shard in written if shard["id"] not in backed_up_ids]
    if missing:
        raise broken(dest, "it lacks the points of shards that the cluster has: {0}".format(name_list(missing)))

    # Early versions of InfluxDB Enterprise report no sizes, so only the backup shows which shards have points.
    unconfirmed = []
    for shard in shards:
        has_size = any(owner["size"] is not None for owner in shard["owners"])
        if has_size or shard["database"] == INTERNAL:
            continue
        if shard["id"] not in backed_up_ids:
            unconfirmed.append(shard["id"])
        elif shard not in written:
            written.append(shard)

    marker["unconfirmed"] = unconfirmed
    marker["kind"] = KIND
    marker["written"] = [{key: shard[key] for key in WRITTEN_KEYS} for shard in written]
    marker["strategy"] = " ".join(program.options)
    marker["taken_at"] = now
    return marker


def written_shards(meta):
    # type: (t.Any) -> list[Shard]
    """Return the users' shards that may have points."""
    silent = {member["address"] for member in meta.members() if member["version"] is None}
    return [shard for shard in meta.shards() if shard["database"] != INTERNAL and _may_have_points(shard, silent)]


def _may_have_points(shard, silent):
    # type: (Shard, set[str]) -> bool
    """Return whether a shard has a size, or all of its owners are among the silent addresses."""
    owners = shard["owners"]
    # A shard that was made ahead of time has no size on any data node.
    if any(owner["size"] for owner in owners):
        return True
    # A data node that is down reports no size either.
    return bool(owners) and all(owner["address"] in silent for owner in owners)


def verify(dest):
    # type: (str) -> Marker
    """Read every file in the manifest, and return what the files show of a marker. Fail if one is damaged."""
    names = list_dir(dest)
    file_names, databases_by_shard = read_manifest(dest, names, lambda manifest: _read_files(dest, manifest))
    [manifest_name] = [path_text(name) for name in names if name.endswith(".manifest")]
    return {
        "manifest": manifest_name,
        "files": {name: digest(os.path.join(dest, os_path(name))) for name in file_names + [manifest_name]},
        "databases": sorted(set(databases_by_shard.values())),
        "shards": len(databases_by_shard),
        SHARD_IDS: sorted(databases_by_shard),
    }


def _read_files(dest, manifest):
    # type: (str, dict[str, t.Any]) -> tuple[list[str], dict[int, str]]
    """Check the files of a manifest. Return their names, and by id the database of each shard with points."""
    if manifest["limited"]:
        raise broken(dest, "it covers only part of the cluster")
    meta_name = manifest["meta"]["fileName"]
    meta_path = os.path.join(dest, os_path(meta_name))
    if not os.path.isfile(meta_path) or os.path.getsize(meta_path) < max(manifest["meta"]["size"], 1):
        raise broken(meta_path, "it is missing or truncated")

    file_names = [meta_name]
    databases_by_shard = {}
    for entry in manifest["files"] or []:
        if _read_archive(dest, entry):
            databases_by_shard[int(entry["shardID"])] = entry["database"]
        file_names.append(entry["fileName"])
    return file_names, databases_by_shard


def _read_archive(dest, entry):
    # type: (str, dict[str, t.Any]) -> list[str]
    """Return the names of the files in a shard's archive. Fail if it is missing, or has files of another shard."""
    path = os.path.join(dest, os_path(entry["fileName"]))
    if not os.path.isfile(path):
        raise broken(path, "it is missing")
    members = []  # type: list[str]
    # A shard that was never written may be sent as nothing at all (InfluxDB Enterprise 1.0, manual).
    if entry["size"]:
        members = read_tar(path, gzip.open)[0]
    prefix = "{0}/{1}/{2}/".format(entry["database"], entry["policy"], entry["shardID"])
    for name in members:
        if not name.startswith(prefix):
            raise broken(path, "it holds {0}".format(name))
    return members
