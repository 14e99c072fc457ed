# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides what the sections of report.html and report.md say. All text is plain: each format escapes it."""

from __future__ import annotations

from typing import NamedTuple

from . import clients, fold, full_backup, interruptions, not_checked, overview, release_notes, scheduled_work
from . import formatting as fmt
from .records import Line, PlanFindingReport, Report


class Listing(NamedTuple):
    """A section that is one list. It is left out if it has no lines."""

    id: str
    title: str
    lines: list[Line]
    remark: str = ""


class Sections:
    """A report as people read it: with its release notes apart, and a large fleet folded."""

    def __init__(self, saved: Report) -> None:
        report = overview.with_folded_lists(release_notes.removed_from(saved))
        nodes = report["nodes"]
        plan = report["plan"]
        notes = [Line(nodes=[], text=note) for note in release_notes.of_report(saved)]

        self.report = report
        self.title = fmt.title(plan)
        self.is_large = fold.is_large(nodes)
        self.clients = Listing("clients", clients.TITLE, clients.lines(report["clients"]), clients.LEAD)
        self.rows = overview.rows(nodes)
        self.fleet_findings = overview.findings(nodes)
        self.listings = [
            Listing("full-backups", full_backup.TITLE, full_backup.lines(nodes)),
            Listing("scheduled", scheduled_work.TITLE, overview.scheduled(nodes)),
            Listing("not-checked", not_checked.TITLE, report["not_checked"]),
            Listing("release-notes", release_notes.TITLE, notes, release_notes.LEAD),
        ]
        self.plan_lists = {}
        if plan:
            self.plan_lists = {"Side effects": fmt.footprint(plan), "Notes": plan["notes"]}
        self.plan_findings = _plan_findings(report)
        self.run = _run_facts(report)


def _plan_findings(report: Report) -> list[PlanFindingReport]:
    """Return the plan's findings that no node's details show."""
    if not report["plan"]:
        return []
    names = {node["name"] for node in report["nodes"]}
    return [finding for finding in report["plan"]["findings"] if finding["node"] not in names]


def _run_facts(report: Report) -> dict[str, str]:
    """Return what is known of the run, by label."""
    run = report["run"]
    facts = {"Run": run["id"], "Started": fmt.timestamp(run["started"]), "Outcome": report["outcome"]}
    if report["outcome"] == "unfinished":
        facts["Reported"] = fmt.timestamp(run["ended"])
    else:
        facts["Ended"] = fmt.timestamp(run["ended"])
        facts["Duration"] = fmt.seconds(run["seconds"])
    facts.update(Path=run["path"], Controller=run["controller"], User=run["user"])
    if run["collection_version"]:
        facts["Collection"] = f"dbfleet.upgrade {run['collection_version']}"
    if run["check"]:
        facts["Mode"] = f"check mode: {interruptions.unchanged(report['nodes'])}"
    elif run["plan_only"]:
        facts["Mode"] = f"plan only: {interruptions.unchanged(report['nodes'])}"
    return {label: value for label, value in facts.items() if value}
