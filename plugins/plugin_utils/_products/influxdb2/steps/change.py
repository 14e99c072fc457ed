# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Backs up a server, changes it to 2.x or back, and verifies it."""

from __future__ import annotations

import posixpath

from .....module_utils._errors import FleetError, name_list
from .....module_utils._influxdb.schedule.health import NO_RUN_YET
from ...._node import outage, packages
from ...._node.gates import fail_on, require_swapped
from ...._records import Facts
from ...influxdb import arguments
from ...influxdb.node import version_mismatch
from ...influxdb.steps.catch_up import catch_up
from ...influxdb.steps.service import observe_service
from ...influxdb.verification import paths_of
from ..checks import CONFIG_PATH
from ..conversion import ENVIRONMENT_PATH
from ..scope import InfluxDB2
from .stage import staged_path

WRITTEN_BY_SCRIPTS = (CONFIG_PATH, ENVIRONMENT_PATH)
"""The package's script creates these if they are missing or empty, which can point the server to other directories."""
REMOVED_BY_SCRIPTS = "/etc/default/influxdb"
"""The removal of either package deletes the environment file of 1.x on some distributions."""


def back_up(db: InfluxDB2) -> None:
    """The swap saves the metadata of 2.x, which cannot be copied while it changes. An interrupted change keeps its backup."""
    fleet, node, is_fresh = db.fleet, db.node, not db.node["resume"]
    service, old = node["service"], db.servers["old"]
    paths = [old["config_path"], *service["environment_files"], *service["unit_files"], *service["scripts"]]
    if db.converts:
        paths.append(old["settings"]["meta_dir"])
    fleet.back_up_files(paths, fleet.run.id if is_fresh else None)
    if is_fresh:
        db.host.write_json(f"{fleet.backup_dir}/servers.json", db.servers)
        observe_service(db, "recorded", fleet.backup_dir)
        db.host.write_json(f"{fleet.backup_dir}/checked.json", db.data_check["baseline"])
        db.host.write_json(f"{fleet.backup_dir}/fingerprint.json", {})  # marks the change as unverified
    fleet.record_backup("metadata", snapshot=db.data_check.get("snapshot", {}))
    fleet.phase_detail = f"backup verified, files copied: {fleet.backup['files']}"


def _swap_options(db: InfluxDB2) -> Facts:
    """Return the options of node_swap that an upgrade and its rollback share. Within 2.x, the paths are the current ones."""
    plan, old, new = db.fleet.plan_node, db.servers["old"], db.servers["new"]
    if not db.converts:
        old = new = {"settings": db.node["settings"]}
    elif db.is_v2:
        new = {"settings": db.node["settings"]}
    options = {
        "service": db.service,
        "token": db.token or None,
        "snapshot": {**paths_of(new["settings"]), "restore": db.restores},
        "ready": arguments.ready(new, plan["to"], db.ready_timeout),
        "rollback_ready": arguments.ready(old, plan["from"], db.ready_timeout),
    }
    if not db.converts:
        parents = [posixpath.dirname(new["settings"][name]) for name in ("bolt_path", "data_dir")]
        preserve = [*new["settings"]["config_files"], *WRITTEN_BY_SCRIPTS, f"{CONFIG_PATH}.defaults"]
        return {**options, "folders": [*parents, *arguments.SERVICE_FOLDERS], "preserve": list(dict.fromkeys(preserve))}
    source = {**paths_of(old["settings"]), "index_version": old["settings"]["index_version"]}
    return {
        **options,
        "folders": arguments.folders(old),
        "preserve": [old["config_path"], REMOVED_BY_SCRIPTS, f"{CONFIG_PATH}.defaults"],
        "conversion": {**source, "program": db.program, "user": db.node["service"]["user"] or "influxdb", **db.setup},
    }


def swap(db: InfluxDB2) -> None:
    fleet = db.fleet
    files = []
    if db.converts:
        files = [{"src": staged_path(db, dest), "dest": dest} for dest in WRITTEN_BY_SCRIPTS]
    result = packages.swap_to_new(fleet, **_swap_options(db), files=files)
    fleet.phase_detail = f"{fleet.plan_node['to']} serves, down for {outage.describe(fleet)}"
    if db.converts and result["outcome"] != "restored":
        db.use("new")


def require_new_version(db: InfluxDB2) -> None:
    require_swapped(db.fleet.swap)


def verify_service(db: InfluxDB2) -> None:
    """Compare the service of a node that has changed, or else require the version. Also concludes a rollback.

    The swap has waited for the version, and the verification of the data refuses an empty server.
    """
    fleet = db.fleet
    if fleet.plan_node["state"] == "upgrade":
        if db.converts and db.is_v2:
            _read_back_conversion(db, fleet.backup_dir)
        observe_service(db, "compared", fleet.backup_dir)
        # 1.x is compared with itself before the upgrade.
        undone = [{"kind": "settings", "text": f"Undone: {text}", "status": "accepted"} for text in db.lost_settings]
        if undone:
            fleet.service = {**fleet.service, "changes": fleet.service["changes"] + undone}
    else:
        fail_on(version_mismatch(db.node["server"] or {"msg": db.node["api"]["message"]}, fleet.plan_node["to"]))
        if db.is_v2 and db.unverified.get("source", "").startswith("1."):  # an interrupted conversion
            _read_back_conversion(db, fleet.backup_dir_of(db.unverified["id"]))


def _read_back_conversion(db: InfluxDB2, backup_dir: str) -> None:
    """Fail unless the API of 2.x shows the policies and logins of 1.x."""
    connection = {name: db.local_options[name] for name in ("url", "certificate", "timeout")}
    options = {**db.directories, "backup_dir": backup_dir, "token": db.token or None, "read_back": connection}
    if differences := db.host.call("influxdb2_change_info", **options)["differences"]:
        raise FleetError(
            f"The converted server differs from 1.x: {name_list(differences, 5)}",
            remedy="roll back, and report these objects as a fault of the conversion",
        )


def make_up_tasks(db: InfluxDB2) -> None:
    """Make up the task runs, or after a rollback to 1.x the continuous queries. The runs are new evidence about the tasks."""
    fleet = db.fleet
    if not db.is_v2:
        change = next(reversed(db.node["changes"]), "")  # an interrupted rollback may have nothing left to plan
        if fleet.plan_node["state"] == "upgrade":
            change = fleet.plan_node["backup_id"]
        catch_up(db, conversion=f"{fleet.backup_dir_of(change)}/conversion.json")
        return
    result = catch_up(db, bolt_path=db.node["settings"]["bolt_path"], token=db.token or None)
    earlier = fleet.service
    notes = earlier.get("not_checked", [])
    awaits_a_run = any(NO_RUN_YET in note for note in notes)
    has_new_evidence = result.get("has_failures") or (result.get("made_up") and awaits_a_run)
    if has_new_evidence and fleet.plan_node["state"] == "upgrade":
        observe_service(db, "compared", fleet.backup_dir, clients=None)
        # Only the first comparison has the notes on the clients.
        lasting = {note for note in notes if NO_RUN_YET not in note}
        not_checked = sorted(lasting.union(fleet.service.get("not_checked", ())))
        fleet.service = {**earlier, **fleet.service, "not_checked": not_checked}


def prepare_rollback(db: InfluxDB2) -> None:
    """1.x keeps the baseline from before the upgrade."""
    fleet = db.fleet
    packages.locate_rollback_package(fleet, db.servers["old"]["package"])
    if db.rollback_is_staged and db.node["server"] and not db.converts:
        observe_service(db, "recorded", fleet.backup_dir, keep_answers=db.restores)


def restore(db: InfluxDB2) -> None:
    """1.x is installed only once its directories have the later writes, because a reboot would start it."""
    db.fleet.serving = db.fleet.plan_node["from"]
    packages.swap_to_old(db.fleet, **_swap_options(db), stop_first=db.converts)
    if db.converts:
        db.use("old")
