# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Validates the findings that the user's preflight hook sets."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import get_args

from .._node.checks import finding
from .._plan.catalogue import ID, finding_ids
from .._records import Finding, Severity

_KEYS = ("id", "severity", "message", "remedy")
_ALL_KEYS = (*_KEYS, "subjects")


def hook_failure(message: str) -> Finding:
    return finding("hook-failed", "error", message, "fix the hook, or run without it: -e fleet_hook_preflight=")


def read_findings(value: object) -> list[Finding]:
    """Return the findings in fleet_hook_findings, with an error in place of each invalid one."""
    if not isinstance(value, list):
        return [hook_failure("fleet_hook_findings must be a list of findings")]
    findings = []
    for number, entry in enumerate(value, 1):
        if problem := _problem(entry):
            findings.append(hook_failure(f"Item {number} of fleet_hook_findings {problem}"))
            continue
        message = _single_line(entry["message"])
        remedy = _single_line(entry.get("remedy", ""))
        findings.append(finding(entry["id"], entry["severity"], message, remedy, subjects=entry.get("subjects")))
    return findings


def _problem(entry: object) -> str:
    """Return why an entry is not a valid finding, as the end of a sentence; or ""."""
    if not isinstance(entry, Mapping):
        return f"must be a mapping with {', '.join(_KEYS)}"
    for key in entry:
        if key not in _ALL_KEYS:
            return f"has the unknown key {str(key)!r}; the keys are {', '.join(_ALL_KEYS)}"
    for key in _KEYS:
        value = entry.get(key, "")
        may_be_empty = key == "remedy" and entry["severity"] in ("warning", "info")
        is_valid = isinstance(value, str) and (may_be_empty or _single_line(value))
        if not is_valid:
            return f"needs a string as its {key}"
        if key == "severity" and value not in get_args(Severity):
            return f"has the severity {value!r}; choose from {', '.join(get_args(Severity))}"
    subjects = entry.get("subjects", [])
    if not isinstance(subjects, list) or not all(isinstance(subject, str) for subject in subjects):
        return "needs a list of strings as its subjects"
    return _id_problem(entry["id"])


def _id_problem(name: str) -> str:
    if not re.fullmatch(ID, name):
        return f"has the id {name!r}; use a lowercase letter, followed by such letters, digits, - and _"
    if name in finding_ids():  # accepting it would also accept the collection's finding
        return f"has the id {name}, which the collection uses; choose another"
    return ""


def _single_line(text: str) -> str:
    """Return a text without line breaks and control characters. A message may quote a command's output."""
    printable = "".join(character if character.isprintable() else " " for character in text)
    return " ".join(printable.split())
