# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Restarts a server from 0.10 to 2.x. The snapshot, the verification and the backfill are those of an upgrade.

The functions that take an InfluxServer also serve the nodes of a cluster.
"""

from __future__ import annotations

import posixpath
from collections.abc import Callable
from functools import partial

from .....module_utils._errors import error_in
from .....module_utils._evidence import DATA_HIDDEN, not_checked
from .....module_utils._release import number
from .....module_utils._version_rules.influxdb import V1_CONFIG
from ...._node import outage, restart
from ...._node.checks import finding
from ...._records import Facts, Finding
from ...._steps.modules import NODE_SERVICE
from ...._versions import release
from .. import arguments
from ..checks import check, elsewhere_findings
from ..indexes import storage
from ..membership import membership_findings
from ..node import has_raft
from ..preflight import AT_TARGET, METASTORE_LOST, rehearsed
from ..scope import InfluxDB, InfluxServer
from ..verification import snapshot_option
from . import data
from .service import observe_service

STOPPED_SERVER = ("service-not-running", "api-")
"""Id prefixes of the findings that an unfinished restart explains."""
HIDING = ("shards-elsewhere", "measurement-name")
"""The findings which mean that the restarted server would serve less data."""
OTHER_DIRECTORIES = (*HIDING, "owners-unchecked", METASTORE_LOST)
"""The findings that data-hidden replaces. The new directories need not exist yet."""


def check_restart(db: InfluxDB) -> None:
    """Set the findings for the restart of 0.10 to 1.x."""
    node = db.node
    subjects = [*AT_TARGET, "measurement"]
    # The run that has stopped the server has checked the owners, and without systemd only a process shows its user.
    if node["service"]["active"] or not restart.is_unfinished(db.fleet):
        subjects.append("ownership")
    health_findings = check(node, node["version"], subjects)
    health_findings += membership_findings(node)
    if node.get("shards"):
        health_findings += elsewhere_findings(node)
    check_server(db, health_findings, lambda: data.check_data(db))
    if db.fleet.node.get("restart_reasons") and node["settings"] and not db.fleet.has_finding("restart-fails"):
        db.fleet.findings += _ignored_key_findings(db)


def _ignored_key_findings(db: InfluxDB) -> list[Finding]:
    """Return a warning for the keys that the restart will not apply. A merge for the same version drops just those."""
    path = db.node["config_path"]
    version = db.node["version"]
    if not V1_CONFIG.applies_to(release(version)):
        return []
    merged = db.host.attempt(
        "influxdb_config", path=path, program=db.binary, packaged="", from_version=version, to_version=version
    )
    if merged.get("failed"):
        return [not_checked(f"whether the server reads all keys of {path}", error_in(merged).problem)]
    # A key with a release is one that an earlier version read. An upgrade has reported it, and may leave it in the file.
    ignored = [setting["key"] for setting in merged["dropped"] if not setting["release"]]
    if not ignored:
        return []
    message = f"{version} ignores these keys of {path}, so the restart does not apply them: {', '.join(ignored)}"
    return [finding("config-unknown", "warning", message, "check them for misspellings")]


def check_server(db: InfluxDB, health_findings: list[Finding], check_data: Callable[[], None]) -> None:
    """Decide whether a standalone server is restarted, and check its next start and its data if so."""
    fleet = db.fleet
    if db.node["resume"]:  # the engine refuses it
        return
    fleet.findings = health_findings
    if restart.is_unfinished(fleet) and not db.node["service"]["active"]:
        fleet.findings = [entry for entry in health_findings if not entry["id"].startswith(STOPPED_SERVER)]
    responds = bool(db.node["server"] and db.node["service"]["active"])
    if decide(db, responds) and db.node["settings"]:
        check_next_start(db, check_data)


def decide(db: InfluxServer, responds: bool) -> bool:
    """Return whether the server is to be restarted, and add the findings against that."""
    return restart.decide(db.fleet, partial(_inspect_pending, db) if responds else None)


def check_next_start(db: InfluxServer, check_data: Callable[[], None]) -> None:
    """Check that the server would start again, and then its data, unless the restart will not compare that."""
    fleet = db.fleet
    restart.add_start_problem(fleet, _start_problem(db), db.node["config_path"])
    if not _has_test_server(db):
        fleet.findings += [restart.untested_start("the binary has only validated the configuration")]
    has_error = any(entry["severity"] == "error" for entry in fleet.findings)
    if not fleet.restart["is_unfinished"] and not has_error and not fleet.restart["hides_data"]:
        check_data()
        fleet.findings = [entry for entry in fleet.findings if entry["id"] != "estimate"]  # that of an upgrade


def _ask(db: InfluxServer, state: str, **options: object) -> Facts:
    server = {**db.service_names, **db.local_options, "token": db.token_option}
    return db.host.call(NODE_SERVICE, state=state, product=db.observer, **server, **options)


def _inspect_pending(db: InfluxServer, **options: object) -> Facts:
    return _with_hidden_data(db, _ask(db, "pending", has_peers=not isinstance(db, InfluxDB), **options))


def _with_hidden_data(db: InfluxServer, pending: Facts) -> Facts:
    """Turn the errors about other directories, which no upgrade may apply, into the blocker that a restart has."""
    fleet = db.fleet
    findings = list(pending["findings"])
    hiding = [entry for entry in fleet.findings if entry["id"] in HIDING]
    if hiding and not any(entry["id"] == DATA_HIDDEN for entry in findings):
        remedy = f"undo that, or add {DATA_HIDDEN} to fleet_accept"
        if hiding[0]["id"] == "measurement-name":
            remedy = f"upgrade the server instead, or add {DATA_HIDDEN} to fleet_accept"
        findings.append(finding(DATA_HIDDEN, "blocker", hiding[0]["message"], remedy, subjects=[]))
    if any(entry["id"] == DATA_HIDDEN for entry in findings):
        fleet.findings = [entry for entry in fleet.findings if entry["id"] not in OTHER_DIRECTORIES]
    return {**pending, "findings": findings}


def _is_v2(db: InfluxServer) -> bool:
    return "bolt_path" in db.node["settings"]


def _has_test_server(db: InfluxServer) -> bool:
    """Return whether a second server can be kept apart. That of a cluster, or of 0.10 and 0.11, could join the live one."""
    return isinstance(db, InfluxDB) and not has_raft(db.node["version"])


def _start_problem(db: InfluxServer) -> str:
    """Return why the next start's settings fail on a test server or in their validation, or ""."""
    if isinstance(db, InfluxDB) and _has_test_server(db) and not _is_v2(db):
        result = db.host.call("influxdb_rehearsal", **db.unit_options, config=db.node["config_path"])
        return rehearsed(result) if result["problem"] else ""
    if not db.node["service"]["active"]:  # the test takes its user and environment from the running server
        return ""
    return str(_ask(db, "tested")["problem"])


def record_baselines(db: InfluxServer, record_service: Callable[..., None], has_data: bool = True) -> None:
    """Test the start again, and record the service and the data. An unfinished restart keeps its baselines.

    record_service(**options) calls node_service for the state recorded.
    """
    fleet = db.fleet
    restart.require_start(fleet, _start_problem(db), db.node["config_path"])
    restart.begin(fleet)
    if fleet.restart["is_unfinished"]:
        if has_data:
            data.inspect_snapshots(db, fleet.backup_dir)
        fleet.phase_detail = "kept from the interrupted restart"
        return
    record_service(**restart.baseline_options(fleet))
    fleet.phase_detail = "service recorded"
    if has_data:
        _record_data(db)
        fleet.phase_detail = "service and data recorded"


def _record_data(db: InfluxServer) -> None:
    if db.fleet.restart["hides_data"]:
        db.host.write_json(f"{db.fleet.backup_dir}/fingerprint.json", {data.HIDDEN: True})
    elif _is_v2(db):  # its snapshot has the metadata too
        data.write_baseline(db, {})
    else:
        data.save_baseline(db)


def record_restart_baseline(db: InfluxDB) -> None:
    record_baselines(db, partial(observe_service, db, "recorded", db.fleet.backup_dir, target=None))


def _swap_options(db: InfluxServer, ready: Callable[..., Facts], storage_option: Facts | None) -> Facts:
    """Return the options of node_swap. ready(node, version, timeout) returns the readiness probe."""
    node = db.node
    return {
        "service": db.service_names["service"],
        "ready": ready({**node, "running_http": {}}, "", db.ready_timeout),
        "rollback_ready": ready(node, "", db.ready_timeout),  # until the stop
        "snapshot": snapshot_option(node) if db.uses_snapshot else None,
        "storage": storage_option,
    }


def stop(db: InfluxServer, ready: Callable[..., Facts], storage_option: Facts | None) -> None:
    """Stop the server if the hook is due. See _swap_options() for the parameters."""
    restart.stop_for_hook(db.fleet, **_swap_options(db, ready, storage_option))


def start(db: InfluxServer, ready: Callable[..., Facts], storage_option: Facts | None) -> None:
    """Restart the server, or start it after the hook. From then on, its API is where its configuration says."""
    fleet = db.fleet
    options = _swap_options(db, ready, storage_option)
    db.node = {**db.node, "running_http": {}}
    program = posixpath.basename(db.service_names["program"])
    restart.start(fleet, lambda: number(restart.installed_version(fleet, program)), **options)


def describe_downtime(db: InfluxServer) -> None:
    db.fleet.phase_detail = f"{db.fleet.plan_node['to']} serves, down for {outage.describe(db.fleet)}"


def _storage(db: InfluxDB) -> Facts | None:
    if _is_v2(db):
        return None
    return storage(db.node, db.node["version"], db.node["version"], db.compaction_guard)


def stop_for_hook(db: InfluxDB) -> None:
    stop(db, arguments.ready, _storage(db))


def restart_server(db: InfluxDB) -> None:
    start(db, arguments.ready, _storage(db))
    describe_downtime(db)
