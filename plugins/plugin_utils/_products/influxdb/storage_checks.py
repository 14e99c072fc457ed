# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Preflight checks of an InfluxDB node's files: shard formats, indexes, ownership and the metastore.

They look for data that the server would lose or silently stop serving at its next start, as this version or as the
target. STORAGE_CHECKS, at the end, is the table. Each of its functions returns the problem as a sentence, or None if
the node passes; a check that lacks its facts is an error (check_runner.py).

They read only the node's record: the scan of the directories, and what the server lists. Without a responding server,
the checks of database and measurement names find nothing. Damage inside a file is left to influxdb_data_check.
"""

from __future__ import annotations

import re

from ....module_utils._influxdb.api.metadata import INTERNAL
from ....module_utils._text import plural
from ....module_utils._version_rules.influxdb import (
    BUILDTSI,
    FIRST_TSI1_SERIES,
    META_DB,
    REFUSES_FIRST_TSI1,
    RESTART_HIDES_NAMES,
    SERIES_FILES,
    TSM_ONLY,
)
from ..._node.checks import some
from ..._records import Facts
from ..._versions import release
from .check_runner import Check, Target
from .membership import CLUSTER_REMEDY, cluster_problem
from .records import InfluxNode

OLD_FORMATS = ("b1", "bz1")

UNFINISHED_CONVERSION = re.compile(r"/[0-9]+\.tsm$")
"""Suffix of a shard that influx_tsm is still writing."""

HIDDEN_BY_RESTART = re.compile("[ ,]")
"""The characters in a measurement's name for which versions with RESTART_HIDES_NAMES hide it after a restart."""


def _target_opens_only_tsm(node: InfluxNode, target: Target) -> bool:
    return TSM_ONLY.applies_to(target.release)


def _restart_hides_measurements(node: InfluxNode, target: Target) -> bool:
    return RESTART_HIDES_NAMES.applies_to(release(node["version"]))


def _misreads_series_files(node: InfluxNode, target: Target) -> bool:
    return not SERIES_FILES.applies_to(release(node["version"]))


def _target_refuses_running_tsi1(node: InfluxNode, target: Target) -> bool:
    running_series = release(node["version"])[:2]
    return running_series == FIRST_TSI1_SERIES and REFUSES_FIRST_TSI1.applies_to(target.release)


def _old_shards(node: InfluxNode, target: Target) -> str | None:
    return None if node["convert_shards"] else _describe_old_shards(node, target)


def _shards_to_convert(node: InfluxNode, target: Target) -> str | None:
    return _describe_old_shards(node, target) if node["convert_shards"] else None


def _describe_old_shards(node: InfluxNode, target: Target) -> str | None:
    """Describe the b1 and bz1 shards, or return None if there are none."""
    amounts = []
    for name in OLD_FORMATS:
        count = int(node["shards"]["formats"].get(name) or 0)
        if count:
            amounts.append(f"{plural(count, 'shard')} in {name} format")
    if not amounts:
        return None
    inventory = f"The data directory holds {' and '.join(amounts)}, {_old_shard_bytes(node):,} bytes"
    if paths := node["shards"].get("b1"):
        inventory += f": {some(paths)}"
    return (
        f"{inventory}. {target.version} opens tsm1 only: it would start and serve queries without their data."
        " Backups omit them too"
    )


def _old_shard_bytes(node: InfluxNode) -> int:
    return sum(int(shard["bytes"]) for shard in node["shards"]["shards"] if shard["format"] in OLD_FORMATS)


def _conversion_space(node: InfluxNode, target: Target) -> str | None:
    needed = _old_shard_bytes(node)
    free = int(node["shards"]["data_free"])
    if not node["convert_shards"] or needed <= free:
        return None
    return f"The converted shards may need {needed:,} bytes beside the original files, and {free:,} are free in the data directory"


def _interrupted_conversion(node: InfluxNode, target: Target) -> str | None:
    leftovers = [path for path in node["shards"]["others"] if UNFINISHED_CONVERSION.search(path)]
    if not leftovers or node["convert_shards"]:
        return None
    return (
        f"{plural(len(leftovers), 'directory', 'directories')} left by an interrupted influx_tsm: {some(leftovers)}."
        " If a shard's original file is gone, its only data is there, and no version reads it"
    )


def _unknown_shards(node: InfluxNode, target: Target) -> str | None:
    count = int(node["shards"]["formats"].get("unknown") or 0)
    if not count:
        return None
    shards = [shard for shard in node["shards"]["shards"] if shard["format"] == "unknown"]
    paths = [f"{shard['database']}/{shard['policy']}/{shard['id']}" for shard in shards]
    return f"{plural(count, 'file')} in no known format where shards belong in the data directory: {some(paths)}"


def _data_elsewhere(node: InfluxNode, target: Target) -> str | None:
    """Report a server whose data is not in the configured directories."""
    if open_paths := node["shards"]["elsewhere"]:
        return (
            f"The server has data open that a restart would not find in the configured directories: {some(open_paths)}"
        )
    server = node.get("server")
    if not server:
        return None
    # _internal counts on neither side: the server recreates its directory every ten seconds.
    listed = [shard for shard in server["shards"] if shard["database"] != INTERNAL]
    if not listed or _policies_on_disk(node):
        return None
    return f"The server lists {plural(len(listed), 'shard')}, but the configured data directory has none"


def _misnamed_databases(node: InfluxNode) -> list[str]:
    server = node.get("server") or {}
    databases = {str(shard["database"]) for shard in server.get("shards", ())}
    # 0.10 to 1.0 accept such names but lose the data at a restart, as they use them as paths (observed with 0.11.1).
    return sorted(name for name in databases if not _is_directory_name(name))


def _invalid_database_names(node: InfluxNode, target: Target) -> str | None:
    """Report the databases with shards whose name is not a valid directory name."""
    invalid = _misnamed_databases(node)
    if not invalid:
        return None
    return (
        f"A restart would lose the data of {plural(len(invalid), 'database')}"
        f" whose name is not a valid directory name: {some(invalid)}"
    )


def _is_directory_name(name: str) -> bool:
    return "/" not in name and "\\" not in name and name not in (".", "..")


def _misread_series_files(node: InfluxNode, target: Target) -> str | None:
    misread = node["shards"]["misread"]
    if not misread:
        return None
    return (
        f"{node['version']} mistook the series file of 1.5 or later for shards, which hides different real shards"
        f" at each start, in {plural(len(misread), 'database')}: {some(misread)}"
    )


def _hidden_measurements(node: InfluxNode, target: Target) -> str | None:
    server = node.get("server") or {}
    measurements = server.get("measurements") or {}
    hidden = []
    for database in sorted(measurements):
        hidden += [f'"{name}" of {database}' for name in measurements[database] if HIDDEN_BY_RESTART.search(name)]
    if not hidden:
        return None
    return (
        f"After a restart, {node['version']} returns no data for {plural(len(hidden), 'measurement')}"
        f" with a space or comma in the name: {some(hidden)}. Nothing is lost, and later versions serve the data again"
    )


def _unreadable_tsi1(node: InfluxNode, target: Target) -> str | None:
    paths = node["shards"]["tsi1"]
    if not paths:
        return None
    return (
        f"{plural(len(paths), 'shard')} with a tsi1 index of 1.3: {some(paths)}. {target.version} cannot read it: it starts,"
        " logs 'incompatible tsi1 index MANIFEST' (influxdata/influxdb#9106) and does not serve the data of these shards"
    )


def _tsi1_remedy(node: InfluxNode, target: Target) -> str:
    if not BUILDTSI.applies_to(target.release):
        tool = "inmem2tsi -datadir SHARD -waldir WAL-OF-SHARD"
    else:
        tool = "buildtsi -datadir DATA -waldir WAL"
    return (
        "rebuild the index: with the service stopped, remove the index directory of each of these shards,"
        f" then continue with the inmem index, or run influx_inspect {tool} of the target version as the service's user"
    )


def _ownership_check(part: str) -> Check:
    """Return the check that the service's user owns the meta, data or wal directory and the files in it."""

    def applies(node: InfluxNode, target: Target) -> bool:
        if part != "wal":
            return True
        # A server creates its WAL directory with the first shard.
        owners = node.get("owners") or {}
        wal = owners.get("wal") or {}
        return wal.get("exists", True)

    def inspect(node: InfluxNode, target: Target) -> str | None:
        return _ownership_problem(node["owners"][part], node["service"]["user"])

    def remedy(node: InfluxNode, target: Target) -> str:
        service = node["service"]
        owner = f"{service['user']}:{service['group']}" if service.get("group") else service["user"]
        return f"chown -R {owner} {node['owners'][part]['path']}; the server cannot write there otherwise"

    return Check(
        f"ownership-{part}",
        "blocker",
        f"the {part} directory belongs to the service's user",
        needs=("service.user", f"owners.{part}.path", f"owners.{part}.user", f"owners.{part}.foreign"),
        inspect=inspect,
        remedy=remedy,
        applies=applies,
    )


def _ownership_problem(directory: Facts, service_user: str) -> str | None:
    if service_user == "root":  # may write anywhere
        return None
    if foreign_count := int(directory["foreign"]):
        problem = (
            f"{plural(foreign_count, 'file')} in {directory['path']} not owned by the service's user {service_user}"
        )
        if directory.get("first_foreign"):
            problem += f", the first of them {directory['first_foreign']}"
        return problem
    if directory["user"] != service_user:
        return f"{directory['path']} belongs to {directory['user']}, the service runs as {service_user}"
    return None


def _installed_over_raft(node: InfluxNode, target: Target) -> str | None:
    if not node["installed_over_raft"]:
        return None
    installed = node["installed_over_raft"]["installed"]
    return f"{installed} was installed over the raft.db of 0.10 or 0.11, on which it does not start. Nothing is lost"


def _policies_on_disk(node: InfluxNode) -> dict[str, set[str]]:
    """Return the retention policies that have shards on disk, by database, without _internal."""
    policies: dict[str, set[str]] = {}
    for shard in node["shards"]["shards"]:
        if shard["database"] != INTERNAL:
            policies.setdefault(shard["database"], set()).add(shard["policy"])
    return policies


def _stored_policies(node: InfluxNode) -> list[str]:
    names = []
    for database, policies in _policies_on_disk(node).items():
        names += [f"{database}/{policy}" for policy in policies]
    return names


def _metastore_lost(node: InfluxNode, target: Target) -> str | None:
    """Report data on disk if the server knows none of its databases, or does not respond and has no metastore file."""
    on_disk = _policies_on_disk(node)
    if not on_disk:
        return None
    if server := node.get("server"):
        if any(database["name"] in on_disk for database in server["metadata"]["databases"]):
            return None
        symptom = f"{node['version']} knows none of the databases on its disk"
    else:
        if node["raft_db"] or node["meta_db"]:
            return None
        symptom = "There is no metadata"

    databases = [f"{database} ({', '.join(sorted(policies))})" for database, policies in sorted(on_disk.items())]
    return (
        f"{symptom}: raft.db or meta.db was removed or belongs to another server."
        f" Databases (policies) on disk: {'; '.join(databases)}."
        " These points can be saved; users, grants, continuous queries, subscriptions and retention durations are lost"
    )


def _raft_removed(node: InfluxNode, target: Target) -> str | None:
    if node["raft_db"] or not node.get("server") or META_DB.applies_to(release(node["version"])):
        return None
    return (
        f"The raft.db of {node['version']} was removed while the server runs: all metadata is lost as soon as it stops"
    )


def _raft_left(node: InfluxNode, target: Target) -> str | None:
    if not node["raft_db"] or not META_DB.applies_to(release(node["version"])):
        return None
    return (
        f"{node['version']} is installed, and the meta directory still holds the raft.db of 0.10 or 0.11, on which it does not"
        " start. Nothing is lost as long as raft.db is there: do not delete it"
    )


STORAGE_CHECKS = (
    Check(
        "shards-b1",
        "error",
        "shards are in the b1 or bz1 format",
        needs=("version", "shards.formats", "shards.shards"),
        inspect=_old_shards,
        remedy="set influxdb_convert_shards: true to convert them while the service is stopped",
        applies=_target_opens_only_tsm,
    ),
    Check(
        "shards-convert",
        "warning",
        "shards are in the b1 or bz1 format",
        needs=("version", "shards.formats", "shards.shards"),
        inspect=_shards_to_convert,
        remedy="this run converts them while the service is stopped, which can take 15 minutes per GB on slow disks"
        " (influxdata/influxdb#5406); plan for that downtime",
        applies=_target_opens_only_tsm,
    ),
    Check(
        "shards-room",
        "error",
        "there is disk space for converted shards",
        needs=("shards.formats", "shards.shards", "shards.data_free"),
        inspect=_conversion_space,
        remedy="free disk space there",
    ),
    Check(
        "shards-interrupted",
        "error",
        "a conversion of shards was interrupted",
        needs=("shards.others",),
        inspect=_interrupted_conversion,
        remedy="set influxdb_convert_shards: true to adopt complete conversions and move the rest beside the data directory",
    ),
    Check(
        "shards-unknown",
        "error",
        "all shards are in a known format",
        needs=("shards.formats", "shards.shards"),
        inspect=_unknown_shards,
        remedy="inspect them, and move them away if they are not shards",
    ),
    Check(
        "shards-elsewhere",
        "error",
        "the served data is in the configured directories",
        needs=("shards.elsewhere",),
        inspect=_data_elsewhere,
        remedy="find the directory that holds the data (ls -l /proc/PID/fd), and point the configuration, mounts or links to it"
        " before the service is stopped for any reason",
    ),
    Check(
        "database-name",
        "blocker",
        "database names are valid directory names",
        needs=("api.reached",),
        inspect=_invalid_database_names,
        remedy="while the server runs, copy the data into a database with another name (SELECT * INTO ... GROUP BY *), and drop this one",
        subjects=_misnamed_databases,
    ),
    Check(
        "measurement-name",
        "warning",
        "measurements keep their names over a restart",
        needs=("version",),
        inspect=_hidden_measurements,
        remedy="nothing for the upgrade. After a rollback, they stay hidden until the next upgrade",
        applies=_restart_hides_measurements,
    ),
    Check(
        "shards-hidden",
        "error",
        "a newer version left its series files",
        needs=("version", "shards.misread"),
        inspect=_misread_series_files,
        remedy="stop the service, move away these directories and those of the same name in the data directory,"
        " start it, and check the data. The moved directories may hold recent writes",
        applies=_misreads_series_files,
    ),
    Check(
        "index-tsi1",
        "blocker",
        "shards have an index that the target cannot read",
        needs=("version", "shards.tsi1"),
        inspect=_unreadable_tsi1,
        remedy=_tsi1_remedy,
        applies=_target_refuses_running_tsi1,
        subjects=lambda node: node["shards"]["tsi1"],
    ),
    _ownership_check("meta"),
    _ownership_check("data"),
    _ownership_check("wal"),
    Check(
        "metastore-raft",
        "error",
        "the installed version can read the metastore",
        needs=("version", "raft_db"),
        inspect=_raft_left,
        remedy="set fleet_rollback_package to the old version's package (0.11.1, or 0.10.3 if that ran before) and run again: the"
        " run starts the old version first and then upgrades it",
    ),
    Check(
        "metastore-trap",
        "warning",
        "a newer version was installed over raft.db",
        needs=("installed_over_raft",),
        inspect=_installed_over_raft,
        remedy="this run first starts the version in fleet_rollback_package and then upgrades it",
    ),
    Check(
        "metastore-lost",
        "blocker",
        "the metadata exists",
        needs=("version", "raft_db", "shards.shards"),
        inspect=_metastore_lost,
        remedy="leave the data untouched. If you have a backup of the meta directory, restore it and run again. Otherwise"
        " install 1.x elsewhere, create the databases and policies there, and move the points with influx_inspect export of"
        " 1.x, which needs no metadata",
        subjects=_stored_policies,
    ),
    Check(
        "metastore-gone",
        "error",
        "raft.db exists",
        needs=("version", "raft_db"),
        inspect=_raft_removed,
        remedy="do not stop it. Save the metadata now (influxd backup DIRECTORY) and copy the data directory. Then restore raft.db from a"
        " system backup, or restore the saved metadata with influxd restore -metadir of the same version",
    ),
    Check(
        "metastore-cluster",
        "error",
        "the node is not in a cluster",
        needs=("peers",),
        inspect=cluster_problem,
        remedy=CLUSTER_REMEDY,
    ),
)
"""In report order."""
