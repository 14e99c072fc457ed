# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collects the findings for an upgrade or a rollback, without changing the node."""

from __future__ import annotations

from ...._records.run import RunInfo, RunSettings
from ...._steps.scope import flag
from .. import preflight as checks
from ..health import excused, is_down
from ..scope import CloudantDb
from ..weatherreport import weatherreport_findings, weatherreport_gaps
from . import downgrade
from .couchdb import check_stopped_rollback
from .flavours import FLAVOURS
from .plain_restart import check_restart

WEATHERREPORT = (
    'for bin in "${0%/*}"/../erts-*/bin; do PATH=$bin:$PATH; done; '
    'export ERL_CRASH_DUMP_SECONDS=0; exec timeout 120 "$0" -c "$1"'
)
"""A shell script that runs weatherreport ($0) on a configuration directory ($1).

weatherreport needs escript from the Erlang runtime beside it, and briefly creates a file in the data directory.
A runtime that cannot start it must leave no crash dump.

The checks run in the server, one at a time, and each is at most a pass over its processes or shard maps. After the
timeout, the server finishes the current one and gets no other (weatherreport_runner.erl).
"""


def preflight(db: CloudantDb) -> None:
    """Set fleet_findings for the run's direction."""
    fleet = db.fleet
    node = db.node
    flavour = FLAVOURS[db.flavour]
    # _security costs a request for each database. An upgrade reads it for the backup, which a dry run never reaches.
    cluster = db.query_cluster(security=fleet.is_forward and _is_dry_run(db))
    db.balancer_pages = db.query_balancers()
    if fleet.direction == "recover":  # the state of other nodes must not block it
        return
    if db.is_couchdb:
        db.read_config(
            target=db.checked_version,
            members=db.versions,
            state_dir=fleet.state_dir,
            package=db.package,
            scripts=db.candidate.get("scripts", []),
        )
        # A single node whose new version no longer starts is a reason to roll back, not to refuse the rollback.
        if fleet.direction == "rollback" and _is_stopped_single_node(db):
            if last_upgrade := fleet.recovery["last"]:
                check_stopped_rollback(db, last_upgrade)
                return

    resumed = excused(node, db.host.hostvars)
    fleet.findings = checks.preflight(node, fleet.target_version, cluster, resumed, db.balancer_pages, fleet.direction)
    if db.is_couchdb:
        fleet.findings += db.config.get("findings", [])

    if fleet.direction == "restart":
        check_restart(db)
        return
    # The remaining checks are for a change that has not begun.
    if node["resume"]:
        return
    if fleet.direction == "upgrade" and fleet.is_at_target(node["running"]):
        return
    if node["server"]:
        flavour.check_maintenance(db)
    if fleet.is_downgrade:
        downgrade.check(db)
    elif fleet.direction == "rollback":
        flavour.check_rollback(db)
    else:
        _run_weatherreport(db)
        flavour.check_upgrade(db)


def _is_dry_run(db: CloudantDb) -> bool:
    run = db.fleet.run
    settings: RunSettings = run.variables.get("fleet_settings") or {}
    run_info: RunInfo = run.variables.get("fleet_run") or {}  # a user's playbook may not have started a run
    # The step's own task never runs in check mode.
    return bool(run_info.get("check")) or flag(settings.get("plan_only", False))


def _is_stopped_single_node(db: CloudantDb) -> bool:
    """Return whether the node has no peers, and is down without an interrupted change that explains it."""
    node = db.node
    return len(node["nodes"]) == 1 and not node["resume"] and is_down(node)


def _run_weatherreport(db: CloudantDb) -> None:
    # weatherreport exits with 1 whenever it prints anything, so only its output counts.
    report = db.host.attempt("ansible.builtin.command", argv=["sh", "-c", WEATHERREPORT, db.weatherreport, db.etc_dir])
    db.fleet.findings += weatherreport_findings(report) + weatherreport_gaps(report)
