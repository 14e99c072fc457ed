# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Restarts a server of 1.x or 2.x. The snapshot, the verification and the backfill are those of an upgrade."""

from __future__ import annotations

import posixpath
from collections.abc import Callable
from functools import partial

from .....module_utils._evidence import DATA_HIDDEN
from ...._node import outage, restart
from ...._node.checks import finding
from ...._records import Facts, Finding
from ...._steps.modules import NODE_SERVICE
from .. import arguments
from ..checks import check, elsewhere_findings
from ..indexes import storage
from ..node import has_raft
from ..preflight import AT_TARGET, METASTORE_LOST, rehearsed
from ..scope import InfluxDB
from ..verification import snapshot_option
from . import data
from .service import observe_service

STOPPED_SERVER = ("service-not-running", "api-")
"""Id prefixes of the findings that an unfinished restart explains."""
OTHER_DIRECTORIES = ("shards-elsewhere", "owners-unchecked", METASTORE_LOST)
"""The findings that data-hidden replaces. The new directories need not exist yet."""


def check_restart(db: InfluxDB) -> None:
    """Set the findings for the restart of 1.x."""
    node = db.node
    if has_raft(node["version"]):
        raise restart.refuse("InfluxDB 0.10 and 0.11")
    health_findings = check(node, node["version"], (*AT_TARGET, "ownership"))
    if node.get("shards"):
        health_findings += elsewhere_findings(node)
    check_server(db, health_findings, lambda: data.check_data(db))


def check_server(db: InfluxDB, health_findings: list[Finding], check_data: Callable[[], None]) -> None:
    """Decide whether the server is restarted, and check its next start and its data if so."""
    fleet = db.fleet
    if db.node["resume"]:  # the engine refuses it
        return
    fleet.findings = health_findings
    is_resumed = restart.is_unfinished(fleet)
    if is_resumed and not db.node["service"]["active"]:
        fleet.findings = [entry for entry in health_findings if not entry["id"].startswith(STOPPED_SERVER)]
    responds = db.node["server"] and db.node["service"]["active"]
    if not restart.decide(fleet, partial(_inspect_pending, db) if responds else None) or not db.node["settings"]:
        return
    restart.add_start_problem(fleet, _start_problem(db))
    has_error = any(entry["severity"] == "error" for entry in fleet.findings)
    if not is_resumed and not has_error and not fleet.restart["hides_data"]:
        check_data()
        fleet.findings = [entry for entry in fleet.findings if entry["id"] != "estimate"]  # that of an upgrade


def _ask(db: InfluxDB, state: str, **options: object) -> Facts:
    server = {**db.service_names, **db.local_options, "token": db.data_options.get("token")}
    return db.host.call(NODE_SERVICE, state=state, product=db.observer, **server, **options)


def _inspect_pending(db: InfluxDB, **options: object) -> Facts:
    return _with_hidden_data(db, _ask(db, "pending", **options))


def _with_hidden_data(db: InfluxDB, pending: Facts) -> Facts:
    """Turn the errors about other directories, which no upgrade may apply, into the blocker that a restart has."""
    fleet = db.fleet
    findings = list(pending["findings"])
    elsewhere = [entry for entry in fleet.findings if entry["id"] == "shards-elsewhere"]
    if elsewhere and not any(entry["id"] == DATA_HIDDEN for entry in findings):
        remedy = f"undo that, or add {DATA_HIDDEN} to fleet_accept"
        findings.append(finding(DATA_HIDDEN, "blocker", elsewhere[0]["message"], remedy, subjects=[]))
    if any(entry["id"] == DATA_HIDDEN for entry in findings):
        fleet.findings = [entry for entry in fleet.findings if entry["id"] not in OTHER_DIRECTORIES]
    return {**pending, "findings": findings}


def _is_v2(db: InfluxDB) -> bool:
    return "bolt_path" in db.node["settings"]


def _start_problem(db: InfluxDB) -> str:
    """Return why a test server with the next start's settings fails, or ""."""
    if _is_v2(db):
        if not db.node["service"]["active"]:  # the test takes its user from the running server
            return ""
        return str(_ask(db, "tested")["problem"])
    result = db.host.call("influxdb_rehearsal", **db.unit_options, config=db.node["config_path"])
    return rehearsed(result) if result["problem"] else ""


def record_restart_baseline(db: InfluxDB) -> None:
    """Record the service and the data. An unfinished restart keeps its baselines."""
    fleet = db.fleet
    restart.require_start(fleet, _start_problem(db))
    restart.begin(fleet)
    if fleet.restart["is_unfinished"]:
        data.inspect_snapshots(db, fleet.backup_dir)
        fleet.phase_detail = "kept from the interrupted restart"
        return
    observe_service(db, "recorded", fleet.backup_dir, target=None, **restart.baseline_options(fleet))
    if fleet.restart["hides_data"]:
        db.host.write_json(f"{fleet.backup_dir}/fingerprint.json", {data.HIDDEN: True})
    elif _is_v2(db):  # its snapshot has the metadata too
        data.write_baseline(db, {})
    else:
        data.save_baseline(db)
    fleet.phase_detail = "service and data recorded"


def _swap_options(db: InfluxDB) -> Facts:
    node = db.node
    as_configured = node.copy()
    as_configured["running_http"] = {}
    options = {
        "service": db.service,
        "ready": arguments.ready(as_configured, "", db.ready_timeout),
        "rollback_ready": arguments.ready(node, "", db.ready_timeout),  # until the stop
    }
    if db.uses_snapshot:
        options["snapshot"] = snapshot_option(node, False)
    if not _is_v2(db):
        options["storage"] = storage(node, node["version"], node["version"], db.compaction_guard)
    return options


def stop_for_hook(db: InfluxDB) -> None:
    restart.stop_for_hook(db.fleet, **_swap_options(db))


def restart_server(db: InfluxDB) -> None:
    options = _swap_options(db)
    db.node = {**db.node, "running_http": {}}
    restart.start(db.fleet, posixpath.basename(db.binary), **options)
    db.fleet.phase_detail = f"{db.fleet.plan_node['to']} serves, down for {outage.describe(db.fleet)}"
