# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Displays a node's progress, maintains its timeline, and writes its journal."""

from __future__ import annotations

import time
from collections.abc import Mapping
from typing import Any

from ansible import constants as C

from ..module_utils._host.journal import ARGUMENTS, mask_secrets
from ..plugin_utils._ansible import console
from ..plugin_utils._ansible.action import Action
from ..plugin_utils._engine.results import latest_timeline
from ..plugin_utils._records import Result

COLORS = {"ok": C.COLOR_OK, "failed": C.COLOR_ERROR, "skipped": C.COLOR_SKIP, "note": C.COLOR_VERBOSE}


class ActionModule(Action):
    def _run(self) -> Result:
        args = self._validate(ARGUMENTS)
        args["data"] = mask_secrets(args["data"])  # modules log their arguments on the node
        events = [{**args, **args["former"], "state": "ok"}] if args["former"] else []
        timeline = current_timeline(self.task_vars, args["run_id"])
        for event in [*events, args]:
            timeline, took = advance(timeline, event, time.time())
            if event["state"] != "started":
                reported = line(str(self.task_vars.get("inventory_hostname", "")), event, took)
                console.show(reported, color=COLORS[event["state"]])
        result = {"changed": args["write"]}
        if args["write"] and not self.task.check_mode:
            result.update(self._call("dbfleet.upgrade.node_journal", args))
        result["ansible_facts"] = {"fleet_timeline": timeline}
        return result


def current_timeline(known: Mapping[str, Any], run_id: str) -> list[dict[str, Any]]:
    """Return the timeline so far. A fact cache may still hold the one of an earlier run."""
    return [dict(phase) for phase in latest_timeline(known) if phase.get("run_id") == run_id]


def advance(timeline: list[dict[str, Any]], args: dict[str, Any], now: float) -> tuple[list[dict[str, Any]], float]:
    """Return the timeline after the event in args, and the phase's duration in seconds.

    A start opens a phase, an end closes the last open one of that name, and a note does neither. Times never decrease, even if the
    controller's clock is set back.
    """
    if args["state"] == "note":
        return timeline, 0.0
    moment = max([round(now, 3)] + [phase["ended"] or phase["started"] for phase in timeline])
    fresh = {"run_id": args["run_id"], "phase": args["phase"], "started": moment, "ended": None}
    output = {"status": args["state"], "detail": args["detail"]}
    if args["state"] == "started":
        return [*timeline, {**fresh, **output}], 0.0
    same = [place for place, phase in enumerate(timeline) if phase["phase"] == args["phase"]]
    opened = [place for place in same if timeline[place]["ended"] is None]
    place = opened[-1] if opened else len(timeline)
    closed = {**(timeline[place] if opened else fresh), **output, "ended": moment}
    return [*timeline[:place], closed, *timeline[place + 1 :]], moment - closed["started"]


def line(host: str, args: dict[str, Any], took: float) -> str:
    """Format host, phase, state, duration and detail as one line."""
    shown = f"{took:.1f} s" if took >= 0.05 else ""
    # The summary prints the error. The detail of a failed preflight holds only finding ids.
    detail = "" if args["state"] == "failed" and args["phase"] != "preflight" else args["detail"]
    return f"{host:<16}  {args['phase']:<10}  {args['state']:<7}  {shown:>8}  {detail}".rstrip()
