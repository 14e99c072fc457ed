# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a full backup of InfluxDB 1.x or 2.x holds, the check of the server's data, and the backup's trial.

The installed version decides, not the role. Damage and a failed trial give the findings that they give in an upgrade.
A server that cannot be queried still has its files checked.
"""

from __future__ import annotations

import posixpath

from ....module_utils._backup.damage import RESTORE
from ....module_utils._errors import FleetError, error_in, split_remedy
from ....module_utils._evidence import unknown
from ....module_utils._influxdb.snapshot import snapshot
from ....module_utils._influxdb.v2.queues import with_queues
from ....module_utils._text import plural
from ....module_utils._verdict import coverage, gaps
from ..._node.checks import blocking_findings, finding
from ..._records import Finding, Result
from ..._records.full_backup import BackupContents, BackupProof, CopiedBackup
from ..._toml import mask
from ..._versions import parse, release
from . import arguments
from .scope import InfluxDB
from .steps import data as data_steps
from .steps.trial import POLL_SECONDS, trial_id
from .trial import POLICIES, SHORTAGES, trial_problem, trial_refusal
from .verification import damage_findings, first_few

OBSTACLES = (*SHORTAGES, "unsupported", "credentials")
"""The reasons of influxdb_trial that say nothing about the backup."""
UNPACKED_BYTES = 400 << 20
"""The allowance for the unpacked package."""
SAVE_FIRST = f"do not restart the server before you have saved by query what it still serves. Then {RESTORE}"


def contents(db: InfluxDB) -> BackupContents:
    """Return what to back up. Raises FleetError if the server's files are unknown, or of an unsupported version."""
    _require_supported(db)
    node = db.node
    settings = node["settings"]
    data = with_queues(snapshot.directories(dict(db.directories)))
    if relative := [path for path in data.values() if not posixpath.isabs(path)]:
        raise FleetError(f"InfluxDB has a relative path: {relative[0]}", remedy="make it absolute in its configuration")

    environment_files = node["service"]["environment_files"]
    # Other services may share an environment file, unless it is named after this one.
    own_files = [path for path in environment_files if "influx" in path]
    own_files += settings.get("config_files") or [node["config_path"]]
    other_files = list(environment_files)
    if settings["http"]["https"]:
        other_files += [settings["http"]["certificate"], settings["http"]["key"]]
    paths = sorted({path for path in own_files + other_files if posixpath.isabs(path)})
    configuration = [path for path in paths if path in own_files and db.fleet.layout.is_mounted(path)]
    return {
        "product": db.observer,
        "version": node["version"],
        "data": data,
        "configuration": configuration,
        "supporting": [path for path in paths if path not in configuration],
        "installation": {**db.service_names, "environment_files": environment_files},
        "server": {
            "service": db.service,
            "ready": arguments.ready(node, node["version"], db.ready_timeout),
            "compaction_guard": db.compaction_guard,
        },
    }


def _require_supported(db: InfluxDB) -> None:
    node = db.node
    version = node["version"]
    if not parse(version):
        raise FleetError("No InfluxDB was found to back up", remedy="check influxdb_package and influxdb_service")
    major_version = release(version)[0]
    if not major_version or "-c" in version:
        raise FleetError(
            f"A full backup of InfluxDB {version} is not supported",
            "InfluxDB OSS 1.x or 2.x",
            "unset fleet_backup_dir for this host, and use the vendor's backup",
        )
    if node["resume"]:
        raise FleetError("An upgrade of this node is unfinished", remedy="finish it, or run dbfleet.upgrade.recover")
    if error := node["config_error"] or node.get("folders_error"):
        problem, remedy = split_remedy(str(error))
        raise FleetError(problem, remedy=remedy)
    # What was deleted under the server is damage, and the rest is saved.
    configured = tuple(node["settings"][name].rstrip("/") + "/" for name in ("data_dir", "wal_dir"))
    elsewhere = [path for path in node.get("shards", {}).get("elsewhere", ()) if not path.startswith(configured)]
    has_other_bolt = node.get("other_bolt") and not node.get("lost_bolt")
    if has_other_bolt or elsewhere:
        raise FleetError(
            "The server runs on other files than its configuration names, so a backup would miss its data",
            remedy=f"correct the paths in {node['config_path']}",
        )
    if db.trial not in POLICIES:
        raise FleetError(f"influxdb_trial is {db.trial}", remedy=f"set it to one of {', '.join(POLICIES)}")


def prove(db: InfluxDB, copied: CopiedBackup) -> BackupProof:
    """Check the server's data, and let the backup's version serve a copy of the backup."""
    if copied["proof"].get("damage"):  # node_backup has seen that in the files
        return copied["proof"]
    damage, unchecked = _check_data(db)
    proof: BackupProof = {"method": "read", "detail": "the server is damaged"}
    if not blocking_findings(damage, db.fleet.accept):
        proof = _try_out(db, copied)
    proof["damage"] = damage + proof.get("damage", [])
    if questions := list(filter(None, [copied["proof"].get("unchecked"), unchecked])):
        proof["unchecked"] = "; ".join(questions)
    return proof


def _check_data(db: InfluxDB) -> tuple[list[Finding], str]:
    """Return the findings of an upgrade's data check for damage, and what it has skipped."""
    check = db.data_check  # of this run's preflight
    if not check and db.node["server"]:
        check = data_steps.look_for_damage(db, files_only=False)
    if "damage" in check:
        unchecked = "whether the server has deleted files open" if "open_files" in check["unseen"] else ""
        return damage_findings(check, SAVE_FIRST), unchecked

    cause = error_in(check).problem if check else error_in(db.node["api"], key="message").problem
    check = data_steps.look_for_damage(db, files_only=True)
    if "damage" not in check:
        remedy = "fix the cause, and run again"
        return [unknown("data-unchecked", "whether the server is damaged", error_in(check).problem, remedy, [])], ""
    if not db.node["service"]["active"]:
        return damage_findings(check, RESTORE), ""
    return damage_findings(check, SAVE_FIRST), f"what the server has only in memory ({cause})"


def _try_out(db: InfluxDB, copied: CopiedBackup) -> BackupProof:
    version = db.node["version"]
    if refusal := trial_refusal(db.node, version, package={}, policy=db.trial):
        return _without_trial(db, refusal)
    if db.node["api"]["reason"] == "credentials":
        return _without_trial(db, db.node["api"]["message"])

    result = _run_trial(db, copied["path"])
    if problem := trial_problem(result, version):
        if result.get("reason") in OBSTACLES:
            return _without_trial(db, problem)
        return _failed(db, problem, "data-damaged" if result.get("reason") == "damaged" else "trial-failed")
    comparison = result["comparison"]
    if comparison.get("differences"):
        return _failed(db, first_few(comparison["differences"]), "trial-loss")
    if result["findings"]:
        return _failed(db, mask(result["findings"][0]["message"]), result["findings"][0]["id"])
    if coverage(comparison) == "not_compared":
        return _failed(db, "The trial returned no comparison", "trial-failed")

    detail = f"{version} served a copy: {comparison['sentence']}"
    if sampled := comparison.get("sampled_shards"):
        detail += f"; a sample of the series was queried in {plural(sampled, 'shard')}"
    if gaps(comparison):
        detail += f"; not compared: {first_few(gaps(comparison))}"
    return {"method": "started", "detail": detail}


def _run_trial(db: InfluxDB, backup: str) -> Result:
    fleet = db.fleet
    result = db.host.attempt(
        "influxdb_trial",
        backup=backup,
        state_dir=fleet.state_dir,
        run_id=f"{trial_id(db)}-backup",
        replace=True,
        **db.data_options,
        **db.unit_options,
        config=db.node["config_path"],
        package=fleet.old_package.get("path"),
        package_bytes=0 if fleet.runtime else UNPACKED_BYTES,
        process=db.node["service"]["pid"] or 0,
        force=db.trial == "always",
        verify_files=bool(db.node["server"]),
        accept_damage="data-damaged" in fleet.accept,
        level=fleet.verify_level,
        workers=fleet.workers,
        bandwidth=fleet.bandwidth,
        ready_timeout=db.ready_timeout,
        reconnect_timeout=fleet.reconnect_timeout,
        interval=POLL_SECONDS,
    )
    db.host.call("influxdb_trial", state="absent", state_dir=fleet.state_dir)
    return result


def _without_trial(db: InfluxDB, cause: str) -> BackupProof:
    description, _remedy = split_remedy(cause)
    if db.trial == "always":
        raise FleetError(
            f"The backup cannot have a trial: {description}", remedy="fix the cause, or set influxdb_trial to auto"
        )
    return {"method": "read", "detail": description.rstrip(".")}


def _failed(db: InfluxDB, problem: str, finding_id: str) -> BackupProof:
    description, _remedy = split_remedy(problem)
    message = f"The backup failed its trial with {db.node['version']}: {description}"
    remedy = "fix the cause, which a restart would probably meet too"
    failure = finding(finding_id, "blocker", message, remedy, subjects=[db.node["version"]])
    return {"method": "read", "detail": "its trial failed", "damage": [failure]}
