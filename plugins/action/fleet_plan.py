# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Implements fleet_plan, which is documented in plugins/modules/fleet_plan.py."""

from __future__ import annotations

import json
import os
from dataclasses import replace
from typing import Any

from ..module_utils._errors import FleetError
from ..module_utils._host.files import replacing
from ..plugin_utils._ansible import console
from ..plugin_utils._ansible.action import ControllerAction
from ..plugin_utils._inputs.files import find_file
from ..plugin_utils._plan.loading import load_artifact, load_file
from ..plugin_utils._plan.model import DEFAULT_WAVE_LIMIT, DIRECTIONS, FORWARD, REFUSED, Plan
from ..plugin_utils._plan.planner import make_plan
from ..plugin_utils._plan.review import bind_nodes
from ..plugin_utils._plan.saved import bind_options, plan_differences
from ..plugin_utils._plan.table import table
from ..plugin_utils._records import Result
from ..plugin_utils._records.plan import Planning
from ..plugin_utils._report.sanitize import to_builtin

ARGUMENTS: dict[str, Any] = {
    "nodes": {"type": "list", "elements": "dict", "required": True},
    "options": {
        "type": "dict",
        "required": True,
        "options": {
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
            "rollback_command": {"type": "str", "default": ""},
            "omitted_options": {"type": "list", "elements": "str", "default": []},
        },
    },
    "saved": {"type": "path"},
    "artifact": {"type": "dict"},
    "dest": {"type": "path"},
}
_MAX_DIFFERENCES = 10


class ActionModule(ControllerAction):
    """Plan the run on the controller, without connecting to a host."""

    def _run(self) -> Result:
        """Build, print and save the plan, and return the task's result."""
        arguments = to_builtin(self._validate(ARGUMENTS))
        approved_plans = []
        saved = arguments["saved"]
        if saved:
            saved = find_file(saved)
            approved_plans.append(load_file(saved))
        if arguments["artifact"] is not None:
            approved_plans.append(load_artifact(arguments["artifact"]))

        nodes = arguments["nodes"]
        options = arguments["options"]
        for approved in approved_plans:
            nodes = bind_nodes(nodes, approved)
            options = bind_options(options, approved)
        plan = make_plan(nodes, options)
        for approved in approved_plans:
            plan = _require_match(approved, plan)
        text = table(
            plan,
            with_reason=plan.verdict != REFUSED,  # the summary explains a refusal
            is_compact=console.is_compact(),
            may_fold=not self.display.verbosity,
            has_report=not self.task.check_mode,
        )
        console.show(text)
        dest = arguments["dest"]
        # An approved plan must not be overwritten by the run that applies it.
        if dest and not self.task.check_mode and not _is_same_file(saved, dest):
            _save(plan, dest)
        result: Planning = {
            "changed": False,
            "plan": plan.to_dict(),
            "verdict": plan.verdict,
            "reason": plan.verdict_reason,
            "table": table(plan, may_fold=False),
        }
        return dict(result)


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
