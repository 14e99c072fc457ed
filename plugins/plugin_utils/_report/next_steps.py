# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Selects the advice with which the console ends: that of the report, without what the summary has just said."""

from __future__ import annotations

from . import advice, interruptions, status
from . import formatting as fmt
from .records import Report

TITLE = "What to do next"


def next_steps(report: Report, follows_plan: bool) -> list[str]:
    """Return the steps. follows_plan: no task output separates a refused plan, with its remedies, from the summary."""
    plan = report["plan"]
    is_interrupted = bool(interruptions.hosts(report["nodes"]))
    if plan and status.is_refused(plan) and not any(status.may_have_changed(node) for node in report["nodes"]):
        if is_interrupted:
            return report["next"][0]["steps"]
        if choices := advice.rollback_choices(plan):
            return choices
        remedies = advice.plan_remedies(plan, offers_accept=False)
        if remedies and not follows_plan:
            return [*remedies, "Then run the same playbook again."]
        return ["Fix what is named above, and run the same playbook again."]

    lines = []
    for entry in report["next"]:
        if entry["status"] == "held":  # the verdict or an error line has its whole advice
            continue
        steps = [step for step in entry["steps"] if step not in (advice.AGAIN, advice.UPDATE_OWNERS)]
        if entry["status"] == "refused":  # its remedies are in the plan or in an error line
            steps = ["Not changed. Fix what is named above."]
        if entry["nodes"]:
            steps[0] = f"{fmt.hosts(entry['nodes'])}: {steps[0]}"
        lines += steps

    is_said = any(advice.SAME_PLAYBOOK in line for line in lines)
    if not report["ok"] and not is_said and not is_interrupted:
        lines.append(advice.AGAIN)
    return lines
