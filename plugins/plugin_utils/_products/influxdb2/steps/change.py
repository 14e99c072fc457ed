# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Backs up a server, changes it to 2.x or back, and verifies it.

A change is either an upgrade within 2.x, which keeps the configuration and the directories, or a conversion from 1.x,
which writes new ones beside those of 1.x. db.servers describes both sides, and is saved in the backup for a rollback or
an interrupted run. After the swap of a conversion, db.node describes the version that then runs.

Every change gets a snapshot. A converted server must also show the policies and logins of 1.x through its API. The data
is compared by the steps of the role influxdb.
"""

from __future__ import annotations

import json
import posixpath
from functools import partial

from .....module_utils._errors import FleetError, name_list
from .....module_utils._version_rules.influxdb import V1_PREFIX
from ...._node import outage, packages
from ...._node.gates import fail_on, require_swapped
from ...._records import Facts
from ...._records.change import ServiceChange
from ...._steps.modules import INFLUXDB2_CHANGE_INFO, NODE_NOTE
from ...influxdb import arguments
from ...influxdb.node import version_mismatch
from ...influxdb.steps import upgrade
from ...influxdb.steps.catch_up import catch_up, is_rollback_due
from ...influxdb.steps.service import observe_service, observe_service_later
from ...influxdb.verification import paths_of
from ..checks import CONFIG_PATH
from ..conversion import ENVIRONMENT_PATH
from ..scope import InfluxDB2
from . import tasks
from .stage import staged_path

WRITTEN_BY_SCRIPTS = (CONFIG_PATH, ENVIRONMENT_PATH)
"""The package's script creates these if they are missing or empty, which can point the server to other directories."""
REMOVED_BY_SCRIPTS = "/etc/default/influxdb"
"""The removal of either package deletes the environment file of 1.x on some distributions."""


DIFFERENCES_SHOWN = 5


def back_up(db: InfluxDB2) -> None:
    """Copy the configuration and the service files, and record the baselines. An interrupted change keeps its own."""
    fleet = db.fleet
    is_fresh = not db.node["resume"]
    service = db.node["service"]
    old = db.servers["old"]
    paths = [old["config_path"], *service["environment_files"], *service["unit_files"], *service["scripts"]]
    # The metadata of 2.x cannot be copied while it changes, so the swap saves that.
    if db.converts:
        paths.append(old["settings"]["meta_dir"])
    fleet.back_up_files_later(paths, fleet.run.id if is_fresh else None)
    if is_fresh:
        db.host.call_later(NODE_NOTE, path=f"{fleet.backup_dir}/servers.json", content=json.dumps(db.servers))
        observe_service_later(db, "recorded", fleet.backup_dir)
        records = {f"{fleet.backup_dir}/checked.json": db.data_check["baseline"]}
        if db.converts:
            records.update(tasks.record(db))
        # fingerprint.json marks the change as unverified.
        db.host.write_json(f"{fleet.backup_dir}/fingerprint.json", {}, preceded_by=records)
    db.host.flush()
    fleet.record_backup("metadata", snapshot=db.data_check.get("snapshot", {}))
    fleet.phase_detail = f"backup verified, files copied: {fleet.backup['files']}"


def _swap_options(db: InfluxDB2) -> Facts:
    """Return the options of node_swap that an upgrade and its rollback share."""
    if db.converts:
        return _conversion_options(db)
    return _options_within_v2(db)


def _options_within_v2(db: InfluxDB2) -> Facts:
    # Both versions use the current paths, whatever they were at the upgrade.
    settings = db.node["settings"]
    parents = [posixpath.dirname(settings["bolt_path"]), posixpath.dirname(settings["data_dir"])]
    preserve = [*settings["config_files"], *WRITTEN_BY_SCRIPTS, f"{CONFIG_PATH}.defaults"]
    return {
        **_common_options(db, old_settings=settings, new_settings=settings),
        "folders": [*parents, *arguments.SERVICE_FOLDERS],
        "preserve": list(dict.fromkeys(preserve)),
    }


def _conversion_options(db: InfluxDB2) -> Facts:
    old = db.servers["old"]
    # Once 2.x is installed, its current settings replace the planned ones.
    new_settings = db.node["settings"] if db.is_v2 else db.servers["new"]["settings"]
    conversion = {
        **paths_of(old["settings"]),
        "index_version": old["settings"]["index_version"],
        "program": db.program,
        "user": db.node["service"]["user"] or "influxdb",
        **db.setup,
    }
    return {
        **_common_options(db, old["settings"], new_settings),
        "folders": arguments.folders(old),
        "preserve": [old["config_path"], REMOVED_BY_SCRIPTS, f"{CONFIG_PATH}.defaults"],
        "conversion": conversion,
    }


def _common_options(db: InfluxDB2, old_settings: Facts, new_settings: Facts) -> Facts:
    plan = db.fleet.plan_node
    return {
        "service": db.service,
        "token": db.token or None,
        "snapshot": {**paths_of(new_settings), "restore": db.restores},
        "ready": _ready_probe(db, new_settings, plan["to"]),
        "rollback_ready": _ready_probe(db, old_settings, plan["from"]),
    }


def _ready_probe(db: InfluxDB2, settings: Facts, version: str) -> Facts:
    """Return the readiness probe for a version that runs with these settings."""
    node = db.node.copy()
    node["settings"] = settings
    return arguments.ready(node, version, db.ready_timeout)


def swap(db: InfluxDB2) -> None:
    """Swap to the new version, and place the staged files."""
    fleet = db.fleet
    dests = list(db.staged_files)
    if db.converts:  # also in a resumed run, which stages nothing
        dests = list(WRITTEN_BY_SCRIPTS)
    files = [{"src": staged_path(db, dest), "dest": dest} for dest in dests]
    result = packages.swap_to_new(fleet, **_swap_options(db), files=files)
    fleet.phase_detail = f"{fleet.plan_node['to']} serves, down for {outage.describe(fleet)}"
    if db.converts and result["outcome"] != "restored":
        db.use("new")


def require_new_version(db: InfluxDB2) -> None:
    """Fail unless the swap has left the new version running."""
    require_swapped(db.fleet.swap)


def verify_service(db: InfluxDB2) -> None:
    """Compare the service of a node that has changed, or else require the version. Also concludes a rollback."""
    if db.fleet.plan_node["state"] == "upgrade":
        _verify_changed_service(db)
    else:
        _verify_unchanged_service(db)


def _verify_changed_service(db: InfluxDB2) -> None:
    # The swap has waited for the version, and the verification of the data refuses an empty server.
    fleet = db.fleet
    if db.converts and db.is_v2:
        _read_back_conversion(db, fleet.backup_dir)
    observe_service(db, "compared", fleet.backup_dir)
    # After a rollback, 1.x is compared with itself before the upgrade, which does not show the settings made for 2.x.
    undone: list[ServiceChange] = [
        {"kind": "settings", "text": f"Undone: {text}", "status": "accepted"} for text in db.lost_settings
    ]
    if undone:
        fleet.service = {**fleet.service, "changes": fleet.service["changes"] + undone}


def _verify_unchanged_service(db: InfluxDB2) -> None:
    fail_on(version_mismatch(upgrade.detected_server(db), db.fleet.plan_node["to"]))
    has_unverified_conversion = db.is_v2 and db.unverified.get("source", "").startswith(V1_PREFIX)
    if has_unverified_conversion:
        _read_back_conversion(db, db.fleet.backup_dir_of(db.unverified["id"]))


def _read_back_conversion(db: InfluxDB2, backup_dir: str) -> None:
    """Fail unless the API of 2.x shows the policies and logins of 1.x."""
    connection = {name: db.local_options[name] for name in ("url", "certificate", "timeout")}
    result = db.host.call(
        INFLUXDB2_CHANGE_INFO, **db.directories, backup_dir=backup_dir, token=db.token or None, read_back=connection
    )
    if differences := result["differences"]:
        raise FleetError(
            f"The converted server differs from 1.x: {name_list(differences, DIFFERENCES_SHOWN)}",
            remedy="roll back, and report these objects as a fault of the conversion",
        )


def verify_data(db: InfluxDB2) -> None:
    """Compare the data, as the role influxdb does."""
    upgrade.verify_data(db, partial(_swap_options, db))


def make_up_tasks(db: InfluxDB2) -> None:
    """Create the tasks of a conversion, and backfill the task runs; after a rollback to 1.x, the continuous queries."""
    fleet = db.fleet
    if not db.is_v2:
        catch_up(db, conversion=f"{fleet.backup_dir_of(_undone_conversion_id(db))}/conversion.json")
        return
    if not is_rollback_due(db):
        tasks.create_later(db)
    result = catch_up(db, bolt_path=db.node["settings"]["bolt_path"], token=db.token or None)

    # The runs are new evidence about the tasks.
    has_awaited_run = fleet.service.get("awaiting_run") and result.get("made_up")
    has_new_evidence = result.get("has_failures") or has_awaited_run
    if has_new_evidence and fleet.plan_node["state"] == "upgrade":
        _compare_service_again(db)


def _undone_conversion_id(db: InfluxDB2) -> str:
    """Return the id of the conversion that was rolled back, or "" if the node has recorded none."""
    if db.fleet.plan_node["state"] == "upgrade":
        return db.fleet.plan_node["backup_id"]
    # An interrupted rollback may have nothing left to plan.
    change_ids = list(db.node["changes"])
    return change_ids[-1] if change_ids else ""


def _compare_service_again(db: InfluxDB2) -> None:
    """Update the service comparison after tasks have run, without observing the clients again."""
    fleet = db.fleet
    first_comparison = fleet.service
    observe_service(db, "compared", fleet.backup_dir, clients=None)
    # Only the first comparison has the notes on the clients.
    notes = set(first_comparison.get("not_checked", ())) - set(first_comparison.get("awaiting_run", ()))
    notes.update(fleet.service.get("not_checked", ()))
    fleet.service = {**first_comparison, **fleet.service, "not_checked": sorted(notes)}


def prepare_rollback(db: InfluxDB2) -> None:
    """Locate the rollback package, and within 2.x record the service again. 1.x keeps its earlier baseline."""
    fleet = db.fleet
    packages.locate_rollback_package(fleet, db.servers["old"]["package"])
    if db.rollback_is_staged and db.node["server"] and not db.converts:
        observe_service(db, "recorded", fleet.backup_dir, keep_answers=db.restores)


def restore(db: InfluxDB2) -> None:
    """Swap back to the old version."""
    db.fleet.serving = db.fleet.plan_node["from"]
    # 1.x is installed only once its directories have the later writes, because a reboot would start it.
    packages.swap_to_old(db.fleet, **_swap_options(db), stop_first=db.converts)
    if db.converts:
        db.use("old")
