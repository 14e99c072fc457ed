# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Turns the output of CouchDB's weatherreport into findings. Its exit code does not say whether it found a problem."""

from __future__ import annotations

import re

from ....module_utils._evidence import NOT_CHECKED, not_checked, release_note
from ..._node.checks import finding, some
from ..._records import Facts, Finding, Severity

LINE = re.compile(r"^\['(?P<node>[^']+)'\] \[(?P<level>\w+)\] (?P<text>.+)$", re.MULTILINE)
HARMLESS_LEVELS = ("debug", "info", "notice")
WARNING_LEVELS = ("warn", "warning")
CHECK_NOT_RUN = ("Bad rpc call", "Could not run check")
NOTHING_FOUND = "No diagnostic messages to report"
MISSING_BOOT_FILE = "no_dot_erlang"
"""escript needs this file, which CouchDB's build leaves out of its Erlang runtime."""
EXIT_NOT_EXECUTABLE = 126
EXIT_NOT_FOUND = 127
REMEDIES = {
    "blocker": "fix the problem, or add weatherreport to fleet_accept",
    "warning": "run weatherreport on the node for the whole list, and fix what you did not expect",
}
SHOWN_CHARACTERS = 150


def weatherreport_findings(result: Facts) -> list[Finding]:
    """Return a blocker for errors and a warning for warnings. A check that could not run is only a warning."""
    quotes: dict[Severity, list[str]] = {"blocker": [], "warning": []}
    subjects = []
    for line in LINE.finditer(result.get("stdout") or ""):
        if line["level"] in HARMLESS_LEVELS:
            continue
        if line["level"] in WARNING_LEVELS or line["text"].startswith(CHECK_NOT_RUN):
            quotes["warning"].append(_quote(line))
        else:
            quotes["blocker"].append(_quote(line))
            subjects.append(_subject(line))
    findings = []
    for severity, lines in quotes.items():
        if lines:
            findings.append(
                finding(
                    "weatherreport",
                    severity,
                    f"weatherreport found: {some(lines)}",
                    REMEDIES[severity],
                    subjects=subjects if severity == "blocker" else None,
                )
            )
    return findings


def weatherreport_gaps(result: Facts) -> list[Finding]:
    """Return a note unless the output shows that weatherreport ran."""
    output = result.get("stdout") or ""
    if NOTHING_FOUND in output or LINE.search(output):
        return []
    if MISSING_BOOT_FILE in output or MISSING_BOOT_FILE in (result.get("stderr") or ""):
        defect = "weatherreport cannot start in the installed build of CouchDB, so preflight ran without its checks"
        return [release_note(NOT_CHECKED, defect, "")]
    if result.get("rc") in (EXIT_NOT_EXECUTABLE, EXIT_NOT_FOUND):
        cause = "weatherreport is not installed, or cannot be executed"
    else:
        cause = "weatherreport printed no report"
    return [not_checked("the node with weatherreport", cause)]


def _subject(line: re.Match[str]) -> str:
    """Identify one of weatherreport's problems, without its measurements."""
    text = re.sub(r"(?<![^\s(])\d+(?:[.,]\d+)*(?![\w/-])", "#", line["text"])
    return f"{line['level']}|{line['node']}|{text}"


def _quote(line: re.Match[str]) -> str:
    text = line["text"].rstrip(".")
    if len(text) > SHOWN_CHARACTERS:
        text = text[:SHOWN_CHARACTERS] + "..."
    return f"[{line['level']}] of {line['node']}: {text}"
