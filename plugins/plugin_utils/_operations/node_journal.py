# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Displays a node's progress, maintains its timeline, and writes its journal."""

from __future__ import annotations

import time
from collections.abc import Mapping
from typing import Any

from ansible import constants as C

from ...module_utils._host.journal import ARGUMENTS, mask_secrets
from .._ansible import console
from .._ansible.action import Action
from .._records import Result

COLORS = {"ok": C.COLOR_OK, "failed": C.COLOR_ERROR, "skipped": C.COLOR_SKIP, "note": C.COLOR_VERBOSE}
MIN_SHOWN_SECONDS = 0.05
"""A shorter duration would be shown as 0.0 s."""


class JournalAction(Action):
    def _run(self) -> Result:
        """Record the event, after the successful end of the former phase if one is named."""
        args = self._validate(ARGUMENTS)
        args["data"] = mask_secrets(args["data"])  # modules log their arguments on the node
        events = []
        if args["former"]:
            events.append({**args, **args["former"], "state": "ok"})
        events.append(args)
        host = str(self.task_vars.get("inventory_hostname", ""))
        timeline = current_timeline(self.task_vars, args["run_id"])
        for event in events:
            timeline, seconds = advance(timeline, event, time.time())
            if event["state"] != "started":
                console.show(line(host, event, seconds), color=COLORS[event["state"]])
        result = {"changed": args["write"]}
        if args["write"] and not self.task.check_mode:
            result.update(self._call("dbfleet.upgrade.node_journal", args))
        result["ansible_facts"] = {"fleet_timeline": timeline}
        return result


def current_timeline(known: Mapping[str, Any], run_id: str) -> list[dict[str, Any]]:
    """Return the timeline so far. The fact may still hold that of an earlier run of the same playbook."""
    return [dict(phase) for phase in known.get("fleet_timeline") or () if phase.get("run_id") == run_id]


def advance(timeline: list[dict[str, Any]], args: dict[str, Any], now: float) -> tuple[list[dict[str, Any]], float]:
    """Return the timeline after the event in args, and the phase's duration in seconds.

    A start opens a phase, an end closes the last open one of that name, and a note does neither. An end without a start
    adds a phase that took no time. Times never decrease, even if the controller's clock is set back.
    """
    if args["state"] == "note":
        return timeline, 0.0
    earlier_times = [phase["ended"] or phase["started"] for phase in timeline]
    moment = max([round(now, 3), *earlier_times])
    status = {"status": args["state"], "detail": args["detail"]}
    new_phase = {"run_id": args["run_id"], "phase": args["phase"], "started": moment, "ended": None, **status}
    if args["state"] == "started":
        return [*timeline, new_phase], 0.0

    position = _last_open(timeline, args["phase"])
    if position is None:
        return [*timeline, {**new_phase, "ended": moment}], 0.0
    updated = list(timeline)
    updated[position] = {**timeline[position], **status, "ended": moment}
    return updated, moment - timeline[position]["started"]


def _last_open(timeline: list[dict[str, Any]], name: str) -> int | None:
    """Return the position of the last phase of a name that has not ended, or None."""
    for position in reversed(range(len(timeline))):
        phase = timeline[position]
        if phase["phase"] == name and phase["ended"] is None:
            return position
    return None


def line(host: str, args: dict[str, Any], took: float) -> str:
    """Format host, phase, state, duration and detail as one line."""
    duration = f"{took:.1f} s" if took >= MIN_SHOWN_SECONDS else ""
    detail = args["detail"]
    # The summary prints the error. The detail of a failed preflight holds only finding ids.
    if args["state"] == "failed" and args["phase"] != "preflight":
        detail = ""
    return f"{host:<16}  {args['phase']:<10}  {args['state']:<7}  {duration:>8}  {detail}".rstrip()
