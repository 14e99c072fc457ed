# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides which translations become tasks, and words the findings about the others.

Only a task that the trial has reported as verified is kept. One without a result is treated like one that differs.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from .....module_utils._errors import FleetError, name_list
from .....module_utils._evidence import not_checked
from .....module_utils._influxdb.schedule.replacements import UNFORESEEN
from .....module_utils._text import plural
from ...._node.checks import finding
from ...._records import Facts, Finding
from ...._records.influxdb import StoppedQuery, Translation, Translations
from ...._report.stopped_queries import ID, STOPPED
from ..checks import NAMES_SHOWN
from .translate import stop

REMEDY = (
    "write a Flux task for each after the upgrade, or replace the query by a plain one before it;"
    f" then add {ID} to fleet_accept"
)


def after_trial(translations: Translations, results: Iterable[Facts], cause: str) -> Translations:
    """Return the verified tasks, and only the others as stopped. cause: why a task may have no result."""
    reasons = {result["query"]: result["reason"] for result in results}
    verified: list[Translation] = []
    stopped = []
    for task in translations["tasks"]:
        reason = reasons.get(task["query"], cause)
        if reason:
            stopped.append(stop(task, f"its task is not verified: {reason}"))
        else:
            verified.append(task)
    return {"tasks": verified, "stopped": stopped}


def blocker(translations: Translations) -> list[Finding]:
    """Return the blocker for the queries that get no task, and their texts."""
    stopped = translations["stopped"]
    if not stopped:
        return []
    reasons = "; ".join(f"{entry['query']} ({entry['reason']})" for entry in stopped)
    message = f"2.x does not run continuous queries, and these get no task: {reasons}"
    subjects = [entry["query"] for entry in stopped]
    if readers := [task["name"] for task in translations["tasks"] if set(task["inputs"]).intersection(subjects)]:
        message += f". Their output is read by {_queries(readers)}, whose tasks then lack that input"
    return [finding(ID, "blocker", message, REMEDY, subjects=subjects), *texts(stopped)]


def require_foreseen(stopped: Sequence[StoppedQuery], accepted: Sequence[str]) -> None:
    """Raise FleetError for the queries that have stopped although preflight could not name them."""
    names = [entry["query"] for entry in stopped if entry["reason"] == UNFORESEEN]
    if names and ID not in accepted:
        problem = f"These were created or changed during the run, and have no task: {name_list(names, NAMES_SHOWN)}"
        remedy = f"convert again after the rollback; or write their tasks, and add {ID} to fleet_accept"
        raise FleetError(problem, remedy=remedy, reason=ID)


def texts(stopped: Sequence[StoppedQuery]) -> list[Finding]:
    """Return a note with the text of each query. The report's next steps are made from these."""
    return [
        finding(
            ID,
            "info",
            f"No task, because {entry['reason']}: {entry['text']}",
            "",
            subjects=[entry["query"]],
            kind=STOPPED,
        )
        for entry in stopped
    ]


def unverified_yet(tasks: Sequence[Translation]) -> list[Finding]:
    """Return the gap of a run that ends before the trial."""
    question = f"whether the tasks for {_queries([task['name'] for task in tasks])} give the same values"
    return [
        not_checked(
            question, f"only the trial compares them. One that differs is not created, and causes the blocker {ID}"
        )
    ]


def created(names: Sequence[str]) -> list[Finding]:
    """Return the note on the tasks that a conversion has created."""
    if not names:
        return []
    return [finding("tasks-created", "info", f"Verified tasks replace {_queries(names)}", "", subjects=names)]


def _queries(names: Sequence[str]) -> str:
    listed = name_list([f'"{name}"' for name in names], NAMES_SHOWN)
    return f"{plural(len(names), 'continuous query', 'continuous queries')} ({listed})"
