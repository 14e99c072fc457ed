# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Words the comparisons of a node's data and of its service, for all report formats."""

from __future__ import annotations

from collections import Counter
from typing import NamedTuple

from ...module_utils._service.rule import ACCEPTED, ANNOUNCED, EDITED, UNEXPECTED
from ...module_utils._text import plural
from ...module_utils._verdict import gaps, objection, summary
from . import formatting as fmt
from .records import NodeReport, ServiceChangeReport


class Section(NamedTuple):
    """A titled list in a node's details."""

    heading: str
    lines: list[str]


class CountRow(NamedTuple):
    """One count of a node's fingerprints, formatted."""

    what: str
    before: str
    after: str
    is_equal: bool


class _ChangeWords(NamedTuple):
    noun: str
    heading: str


_CHANGES = {
    UNEXPECTED: _ChangeWords("difference", "Differences"),
    ACCEPTED: _ChangeWords("accepted change", "Accepted changes"),
    ANNOUNCED: _ChangeWords("announced change", "Announced changes"),
    EDITED: _ChangeWords("outside edit", "Changed by an operator or a client during the run"),
}
# What a service comparison covers. The kinds that are not listed are readable as they are.
_KINDS = {
    "tls": "TLS",
    "anonymous": "access without credentials",
    "jobs": "background work",
    "answers": "answers to reads",
    "container": "the container's settings",
    "published": "published ports",
    "reachable": "access through the host and by name",
    "health": "health check",
}


def data(node: NodeReport) -> str:
    """Summarize a node's data comparison."""
    text = summary(node["fingerprint"])
    # Older reports hold the upgrade's comparison where the rollback made none.
    if node["data"] == "differs" and node["status"] == "rolled_back" and objection(node["fingerprint"]):
        return text.replace("differs", "differed on the new version", 1)
    if node["data"] == "same" and node["accepted_loss"]:
        return f"{text.replace('verified', 'compared')}, {fmt.names(node['accepted_loss'])} accepted"
    return text


def data_details(node: NodeReport) -> list[Section]:
    """Return the details of a node's data comparison, leaving out empty sections."""
    record = node["fingerprint"]
    upgrade_record = node["upgrade_fingerprint"]
    sections = []
    if record:
        result = [data(node)]
        if record["sentence"]:
            result.append(record["sentence"])
        if record["method"]:
            result.append(f"method: {record['method']}")
        sections.append(Section("Comparison after the rollback" if upgrade_record else "Comparison", result))
        sections.append(Section("Differences", record["differences"]))
        sections.append(Section("Not compared", gaps(record)))
        sections.append(Section("Notes", record["notes"]))
    if upgrade_record:
        heading = "Differences on the new version, before the rollback"
        sections.append(Section(heading, upgrade_record["differences"]))
    return [section for section in sections if section.lines]


def count_rows(node: NodeReport) -> list[CountRow]:
    """Return a row for every count that either of a node's fingerprints has."""
    if not node["fingerprint"]:
        return []
    before = node["fingerprint"]["before"]
    after = node["fingerprint"]["after"]
    rows = []
    for what in dict.fromkeys([*before, *after]):
        is_equal = before.get(what) == after.get(what)
        rows.append(CountRow(what, fmt.count(before.get(what)), fmt.count(after.get(what)), is_equal))
    return rows


def service(node: NodeReport) -> str:
    """Summarize a node's service comparison."""
    record = node["service"]
    if not record or not record["compared"]:
        return "not compared"
    counts = Counter(_status(change) for change in record["changes"] if not _is_client_traffic(change))
    if counts[UNEXPECTED]:
        return "differs"
    parts = [plural(count, _CHANGES[status].noun) for status, count in sorted(counts.items())]
    if record["not_compared"]:
        parts.append("partly compared")
    return ", ".join(parts) or "same"


def _status(change: ServiceChangeReport) -> str:
    """Return a change's status. One that this release does not know excuses nothing."""
    status = change["status"] or ""
    return status if status in _CHANGES else UNEXPECTED


def _is_client_traffic(change: ServiceChangeReport) -> bool:
    """Return whether a change only says that a client wrote or deleted data. The node's details list it."""
    return change["kind"] == "answers" and change["status"] == EDITED


def service_details(node: NodeReport) -> list[Section]:
    """Return the details of a node's service comparison, leaving out empty sections."""
    record = node["service"]
    sections = []
    if record:
        kinds = ", ".join(_KINDS.get(kind, kind) for kind in record["compared"])
        if kinds:
            sections.append(Section("Comparison", [service(node), f"compared: {kinds}"]))
        for status, words in _CHANGES.items():
            changes = [change["text"] or "?" for change in record["changes"] if _status(change) == status]
            sections.append(Section(words.heading, changes))
        sections.append(Section("Not compared", record["not_compared"]))
    return [section for section in sections if section.lines]


def client_details(node: NodeReport) -> list[Section]:
    """Return what became of a node's clients, if anything is known."""
    record = node["clients"]
    if record and (record["problems"] or record["notes"]):
        return [Section("Clients after the change", [*record["problems"], *record["notes"]])]
    return []
