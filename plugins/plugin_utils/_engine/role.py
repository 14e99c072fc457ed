# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps of the role fleet, and the list of all roles that have steps."""

from __future__ import annotations

from typing import Any

from .._node.fleet import Fleet
from .._node.packages import stage_installer
from .._products.registry import PRODUCTS, UTILITIES
from .._steps.scope import Role
from .backup_role import BACKUP
from .restore.steps import RESTORE
from .steps import (
    backup,
    change,
    cleanup_clients,
    controller,
    earlier_runs,
    health,
    inspection,
    pacing,
    report,
    restart,
    review,
    rounds,
    stage,
    status,
)
from .usage import check_usage
from .utility import unlock

FLEET = Role(
    name="fleet",
    scope=Fleet,
    steps=(
        controller.collect_settings,
        controller.check_spelling,
        controller.start_run,
        review.check_accept,
        review.read_saved_plan,
        controller.plan,
        controller.record_settings_failure,
        pacing.queue,
        pacing.open_wave,
        pacing.wait_for_soak,
        pacing.start_wave,
        health.check_health,
        health.release,
        inspection.connect,
        inspection.select_peers,
        inspection.read_peer_lock,
        inspection.read_peer_state,
        inspection.judge_peers,
        inspection.find_lagging_peers,
        inspection.enter_preflight_hook,
        inspection.record_preflight_hook,
        inspection.record_preflight_hook_failure,
        inspection.record_inspection_failure,
        inspection.finish_preflight,
        earlier_runs.postpone,
        earlier_runs.note_awaited_on_peer,
        stage.lock,
        stage.finish_stage,
        stage.record_stage_failure,
        stage.check_installation,
        stage.stage_packages,
        backup.survey_backup,
        backup.open_backups,
        backup.write_backup,
        backup.finish_backup,
        change.enter,
        change.enter_phase,
        change.finish_phases,
        change.record_success,
        change.record_failure,
        change.enter_rollback,
        change.record_rollback,
        change.record_rollback_failure,
        change.wait_for_cluster,
        change.mark_hooks_pending,
        change.enter_hook,
        change.record_hook,
        change.record_hook_failure,
        change.finish_hooks,
        rounds.open_round,
        rounds.rewind,
        rounds.run_command,
        report.discard_report,
        report.report_start,
        report.report_results,
        report.render_report,
        restart.check_start,
        restart.stop_for_hook,
        restart.restart_server,
        cleanup_clients.check_clients_before_cleanup,
        status.list_servers,
        status.read_state,
        status.record_status,
        status.report_status,
        status.require_healthy,
        stage_installer,
        check_usage,
        unlock,
    ),
)

ROLES: tuple[Role[Any], ...] = (FLEET, BACKUP, RESTORE, *PRODUCTS, *UTILITIES)
