# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Replaces continuous queries by tasks in a conversion.

Preflight translates them, the trial verifies each translation, the backup saves the verified ones on the node, and the
phase verify creates them last. So nothing here runs while the server is down.
"""

from __future__ import annotations

import posixpath
from collections.abc import Sequence

from .....module_utils._evidence import not_checked
from .....module_utils._influxdb.schedule import replacements
from ...._records import Facts, Finding, Result
from ...._records.influxdb import ChangeInfo, CreatedTasks, Translations
from ...._steps.modules import INFLUXDB2_TASKS
from ...._versions import same
from ...influxdb.steps import trial
from ...influxdb.steps.catch_up import add_scheduled_work, backfill_options
from ...influxdb.trial import trial_problem
from ..downsampling import findings
from ..downsampling.translate import stop, translate
from ..node import SWAP_ID
from ..scope import InfluxDB2

SAVED = ("query", "database", "text", "name", "flux", "wait", "stored")


def translate_queries(db: InfluxDB2, change_info: ChangeInfo) -> None:
    """Set the translations for a planned conversion."""
    queries = change_info["queries"]
    refusal = ""
    if not db.translate_queries:
        refusal = "influxdb_translate_queries is false"
    elif change_info["observation"]["settings"].get("[continuous_queries] enabled") == "false":
        refusal = "continuous queries are disabled in 1.x"
    if refusal:
        db.translations = {"tasks": [], "stopped": [stop(entry, refusal) for entry in queries]}
    else:
        db.translations = translate(queries, change_info["buckets"])


def check_translations(db: InfluxDB2) -> None:
    """End a preflight, which has decided on the trial: add the findings for the queries that will get no task."""
    if not db.tries:
        _keep_verified(db, results=[], cause="there is no trial")
    db.fleet.findings += findings.blocker(db.translations)
    if db.translations["tasks"] and db.fleet.is_dry_run:
        db.fleet.findings += findings.unverified_yet(db.translations["tasks"])


def try_restart(db: InfluxDB2) -> None:
    """Run the trial. Of a conversion's tasks, keep those that it has verified."""
    result = trial.run_staged_trial(db)
    if not db.translations["tasks"]:
        return
    results = result.get("tasks", [])
    if trial_problem(result, db.fleet.plan_node["to"]):
        results = []
    judged = _keep_verified(db, results, "the trial has not reached it")
    db.fleet.findings += findings.blocker(judged)
    if judged["tasks"]:
        db.fleet.staged_detail += f"; tasks verified: {len(judged['tasks'])}"


def _keep_verified(db: InfluxDB2, results: list[Facts], cause: str) -> Translations:
    """Stop the queries whose tasks are not verified, and return what findings.after_trial() does."""
    judged = findings.after_trial(db.translations, results, cause)
    db.translations = {"tasks": judged["tasks"], "stopped": db.translations["stopped"] + judged["stopped"]}
    return judged


def add_to_rehearsal(db: InfluxDB2, result: Result) -> None:
    """Add to a rehearsal's result which queries would get a task. As with any finding of a preflight, none fails it."""
    judged = _keep_verified(db, result.get("tasks") or [], "the trial has not reached it")
    gaps: list[Finding] = [
        not_checked(f"a task for {entry['query']}", entry["reason"]) for entry in db.translations["stopped"]
    ]
    result["findings"] = [*result["findings"], *gaps]
    if judged["tasks"]:
        result["passed"] = [
            *result.get("passed", ()),
            f"the tasks for {len(judged['tasks'])} of the continuous queries",
        ]


def record(db: InfluxDB2) -> dict[str, Facts]:
    """Return the record that the backup of a conversion saves, by its path."""
    translated: Sequence[Facts] = db.translations["tasks"]
    tasks = [{key: task[key] for key in SAVED} for task in translated]
    content = {"format": replacements.FORMAT, "tasks": tasks, "stopped": db.translations["stopped"]}
    return {f"{db.fleet.backup_dir}/{replacements.NAME}": content}


def create_later(db: InfluxDB2) -> None:
    """With the step's next call, create the tasks that the node's conversion still lacks. A failure fails the node."""
    fleet = db.fleet
    conversions = [key for key, servers in db.node["changes"].items() if "meta_dir" in servers["old"]["settings"]]
    if fleet.plan_node["state"] == "upgrade" and db.servers and db.converts:
        backup_dir = fleet.backup_dir
    elif conversions and fleet.direction == "upgrade":  # an earlier run may have ended before this step
        backup_dir = fleet.backup_dir_of(conversions[-1])
    else:
        return

    def report(result: CreatedTasks) -> None:
        add_scheduled_work(db, result["made_up"], result["missed"])
        fleet.findings += findings.created(result["created"])
        # A retry replaces the report, so it names the stopped queries again. A later upgrade does not.
        if result["created"] or _leads_to(posixpath.basename(backup_dir), fleet.plan_node["to"]):
            fleet.findings += [entry for entry in findings.texts(result["stopped"]) if entry not in fleet.findings]
            findings.require_foreseen(result["stopped"], fleet.accept)

    options = {**backfill_options(db), "bolt_path": db.node["settings"]["bolt_path"], "token": db.token or None}
    db.host.call_later(INFLUXDB2_TASKS, report, backup_dir=backup_dir, **options)


def _leads_to(change_id: str, version: str) -> bool:
    match = SWAP_ID.match(change_id)
    return bool(match and same(match["target"], version))
