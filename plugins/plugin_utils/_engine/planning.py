# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Makes the plan of a run, holds it to an approved one, and prints and saves it."""

from __future__ import annotations

import json
import os
from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from ansible.module_utils.common.validation import check_type_path

from ...module_utils._errors import FleetError
from ...module_utils._host.files import replacing
from .._ansible import console
from .._inputs.files import find_file
from .._inputs.specs import validated
from .._plan.loading import load_artifact, load_file
from .._plan.model import DEFAULT_WAVE_LIMIT, DIRECTIONS, FORWARD, REFUSED, Plan
from .._plan.planner import make_plan
from .._plan.review import bind_nodes
from .._plan.saved import bind_options, plan_differences
from .._plan.table import table
from .._records import Facts
from .._records.plan import PlannerNode, PlannerOptions, Planning
from .._report.sanitize import to_builtin

OPTIONS: dict[str, Any] = {
    "direction": {"type": "str", "default": FORWARD, "choices": list(DIRECTIONS)},
    "path": {"type": "str"},
    "canary": {"type": "int"},
    "wave_limit": {"type": "int", "default": DEFAULT_WAVE_LIMIT},
    "pause_after": {"type": "int", "default": 0},
    "soak_time": {"type": "int", "default": 0},
    "deadline": {"type": "int", "default": 0},
    "wave_sizes": {"type": "list", "elements": "str", "default": []},
    "max_failures": {"type": "str", "default": ""},
    "skip_refused": {"type": "str", "default": "0"},
    "rollback_run": {"type": "list", "elements": "str", "default": []},
    "rollback_version": {"type": "str", "default": ""},
    "restart_all": {"type": "str", "default": ""},
    "rollback_command": {"type": "str", "default": ""},
    "omitted_options": {"type": "list", "elements": "str", "default": []},
}
_MAX_DIFFERENCES = 10


def plan_run(
    nodes: Sequence[PlannerNode],
    options: PlannerOptions,
    dest: str,
    check_mode: bool,
    saved: str | None = None,
    artifact: Facts | None = None,
) -> Planning:
    """Build and print the plan, and write it to the file dest except in check mode.

    saved is the plan.json of an earlier run, and artifact that of an earlier job. A plan that differs from them is refused.
    A refused plan is returned, so that it can be reported. Invalid input or an unreadable saved plan raises FleetError.
    """
    bound_options = to_builtin(validated(OPTIONS, options))
    bound_nodes = to_builtin(nodes)
    approved_plans = []
    if saved:
        saved = find_file(check_type_path(saved))
        approved_plans.append(load_file(saved))
    if artifact is not None:
        approved_plans.append(load_artifact(to_builtin(artifact)))

    for approved in approved_plans:
        bound_nodes = bind_nodes(bound_nodes, approved)
        bound_options = bind_options(bound_options, approved)
    plan = make_plan(bound_nodes, bound_options)
    for approved in approved_plans:
        plan = _require_match(approved, plan)
    text = table(
        plan,
        with_reason=plan.verdict != REFUSED,  # the summary explains a refusal
        is_compact=console.is_compact(),
        may_fold=not console.is_verbose(),
        has_report=not check_mode,
    )
    console.show(text)
    dest = check_type_path(dest)
    # An approved plan must not be overwritten by the run that applies it.
    if not check_mode and not _is_same_file(saved, dest):
        _save(plan, dest)
    return {"plan": plan.to_dict(), "verdict": plan.verdict}


def _require_match(saved: Plan, plan: Plan) -> Plan:
    """Return the plan, as refused and without waves if it differs from the saved one."""
    differences = plan_differences(saved, plan)
    if not differences:
        return plan
    if len(differences) > _MAX_DIFFERENCES:
        differences = [*differences[:_MAX_DIFFERENCES], f"and {len(differences) - _MAX_DIFFERENCES} more"]
    reason = (
        f"The saved plan no longer matches the fleet: {'; '.join(differences)}."
        " What to do: save and review a new plan, with -e fleet_plan_only=true in place of fleet_plan."
    )
    return replace(plan, waves=(), verdict=REFUSED, verdict_reason=reason)


def _is_same_file(saved: str | None, dest: str) -> bool:
    if not saved:
        return False
    return os.path.realpath(saved) == os.path.realpath(dest)


def _save(plan: Plan, path: str) -> None:
    try:
        os.makedirs(os.path.dirname(os.path.abspath(path)), exist_ok=True)
        with replacing(path, f".{os.getpid()}") as stream:
            stream.write(json.dumps(plan.to_dict(), indent=2).encode() + b"\n")
    except OSError as error:
        raise FleetError(
            f"The plan cannot be written to {path}: {error.strerror or error}",
            "a writable directory on the controller",
            "Set fleet_report_dir to another directory",
        ) from error
