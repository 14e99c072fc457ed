# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads from the sentences of plans, reports and journals before 0.6.0 what later ones have in fields.

The texts here are those that the releases wrote. They stay as they are when a message is reworded.
covers() also serves the hooks that give no subjects.
"""

from __future__ import annotations

import re
from typing import Any

from ..module_utils._evidence import RELEASE_NOTE
from ._records import Result
from ._records.change import CLUSTER_REFUSED, DEADLINE

# Plans.

_ABOUT_THE_NODE = (
    "clients-unchecked",
    "last-balancer",
    "open-files",
    "ownership-data",
    "ownership-meta",
    "ownership-wal",
    "rollback-none",
    "writes-since",
)
"""These have one subject per node. The rest of their message is a cause or an example, which changes by itself."""

_NUMBER = r"(?<![^\s(])(?<!shard )\d+(?:[.,]\d+)*"
_UNITS = (
    "byte|second|minute|min|hour|h|day|week|time"
    "|point|value|series|row|document|file|shard|database|request|write|query|queries"
    "|client|connection|session|job|task|error|alert|message"
)
_CLOCK = r"\d\d:\d\d(?::\d\d(?:\.\d+)?)?(?:Z|[+-]\d\d:?\d\d)?"
_QUANTITIES = (
    rf"(?<![^\s(])(?:\d{{4}}-\d\d-\d\d[T ])?{_CLOCK}(?!:?\w)",
    r"\b(?:on|since|until) \d{4}-\d\d-\d\d(?!T| \d)",
    rf"{_NUMBER} of \d[\d,]*",
    rf"{_NUMBER} ?(?:%|[KMGTP]?i?B\b|m?s\b)",
    rf"{_NUMBER} (?:{_UNITS})s?\b(?: (?:is|are|has|have)\b)?",
)
_QUANTITY = re.compile("|".join(_QUANTITIES), re.IGNORECASE)
_POINTS = re.compile(r"(\d[\d,]*) points?\b")
_MORE = re.compile(r";? and (\d+) more\b")
_LOST_SHARDS = re.compile(r"\((\d+) of \d+\) are missing")
_THOUSANDS_SEPARATOR = re.compile(r"(?<=\d),(?=\d{3}\b)")
_PUNCTUATION = re.compile(r"[,;:.](?: |$)")


def points_in(message: str) -> int | None:
    """Return the number of points that a stored blocker loses, or None if it names none."""
    match = _POINTS.search(message)
    return int(match[1].replace(",", "")) if match else None


def covers(finding_id: str, earlier: str, message: str) -> bool:
    """Return whether a blocker's message names no more than a stored one.

    A message is cut into phrases at its punctuation, without quantities and times. Every phrase must have been shown.
    Of the subjects that it only counts ("and 3 more"), this sees that there are more, but not that one replaced another.
    """
    if finding_id in _ABOUT_THE_NODE:
        return True
    if _unnamed_subjects(message) > _unnamed_subjects(earlier):
        return False
    return _phrases(finding_id, message) <= _phrases(finding_id, earlier)


def _unnamed_subjects(message: str) -> int:
    counts = _MORE.findall(message) + _LOST_SHARDS.findall(message)
    return sum(int(count) for count in counts)


def _phrases(finding_id: str, message: str) -> set[str]:
    text = _MORE.sub("", message)
    text = _QUANTITY.sub("#", text)
    text = _THOUSANDS_SEPARATOR.sub("", text)  # the plans of earlier releases have none
    if finding_id == "weatherreport":  # its counts have no unit
        text = re.sub(rf"{_NUMBER}(?![\w/-])", "#", text)
    return set(_PUNCTUATION.split(text)) - {""}


# Reports.

_NOTE_PREFIX = "Release note: "
_RELEASE_NOTE = re.compile(
    "Could not check who is affected by a difference: (.*), and no log shows who depends on that", re.DOTALL
)


def add_report_fields(report: Result) -> None:
    """Give the records of a parsed report.json the fields that they lack. Any part of it may be invalid."""
    for plan in _records(report.get("plan")):
        _add_release_notes(plan)
        for entry in _records(plan.get("nodes")):
            entry.setdefault("reason_kind", _reason_kind(entry))
        _add_finding_fields(plan)
    for node in _records(report.get("nodes")):
        for outcome in _records(node.get("outcome")):
            outcome.setdefault("reason_kind", _reason_kind(outcome))
            outcome.setdefault("acceptable", re.findall(r" ([\w-]+) to fleet_accept", str(outcome.get("reason"))))
        _add_finding_fields(node)


def _records(value: Any) -> list[Result]:
    entries = value if isinstance(value, list) else [value]
    return [entry for entry in entries if entry and isinstance(entry, dict)]


def _reason_kind(record: Result) -> str | None:
    reason = str(record.get("reason"))
    if record.get("status") == "later" and "fleet_deadline" in reason:
        return DEADLINE
    if reason.startswith("Left out with its cluster"):
        return CLUSTER_REFUSED
    return None


def _add_release_notes(plan: Result) -> None:
    if "release_notes" in plan or not isinstance(plan.get("notes"), list):
        return
    notes = [note for note in plan["notes"] if isinstance(note, str)]
    plan["release_notes"] = [note.removeprefix(_NOTE_PREFIX) for note in notes if note.startswith(_NOTE_PREFIX)]
    plan["notes"] = [note.removeprefix(_NOTE_PREFIX) for note in notes]


def _add_finding_fields(owner: Result) -> None:
    for finding in _records(owner.get("findings")):
        if "kind" in finding:
            continue
        finding["needs_review"] = "The saved plan did not show this" in str(finding.get("remedy"))
        if note := _RELEASE_NOTE.fullmatch(str(finding.get("message"))):
            finding.update(kind=RELEASE_NOTE, subjects=[note[1]])


# Journals.


def versions_in(detail: str) -> list[str]:
    """Return the source and the target in the detail of an entry that starts a phase."""
    return detail.split(" to ")
