# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Validates the findings that the user's preflight hook sets."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any, get_args

from .._node.checks import finding
from .._plan.catalogue import ID, finding_ids
from .._records import Finding, Severity

_KEYS = ("id", "severity", "message", "remedy")


def hook_failure(message: str) -> Finding:
    return finding("hook-failed", "error", message, "fix the hook, or run without it: -e fleet_hook_preflight=")


def read_findings(value: Any) -> list[Finding]:
    """Return the findings in fleet_hook_findings, with an error in place of each invalid one."""
    if not isinstance(value, list):
        return [hook_failure("fleet_hook_findings must be a list of findings")]
    return [
        hook_failure(f"Item {number} of fleet_hook_findings {problem}")
        if (problem := _problem(item))
        else finding(item["id"], item["severity"], _line(item["message"]), _line(item.get("remedy", "")))
        for number, item in enumerate(value, 1)
    ]


def _problem(item: Any) -> str:
    if not isinstance(item, Mapping):
        return f"must be a mapping with {', '.join(_KEYS)}"
    if unknown := [str(key) for key in item if key not in _KEYS]:
        return f"has the unknown key {unknown[0]!r}; the keys are {', '.join(_KEYS)}"
    for key in _KEYS:
        value, is_optional = item.get(key, ""), key == "remedy" and item["severity"] in ("warning", "info")
        if not isinstance(value, str) or not (_line(value) or is_optional):
            return f"needs a string as its {key}"
        if key == "severity" and value not in get_args(Severity):
            return f"has the severity {value!r}; choose from {', '.join(get_args(Severity))}"
    return _id_problem(item["id"])


def _id_problem(name: str) -> str:
    """Accepting a shared id would also accept the collection's finding."""
    if not re.fullmatch(ID, name):
        return f"has the id {name!r}; use a lowercase letter, followed by such letters, digits, - and _"
    return f"has the id {name}, which the collection uses; choose another" if name in finding_ids() else ""


def _line(text: str) -> str:
    """A message may quote a command's output, with line breaks and terminal codes."""
    return " ".join("".join(one if one.isprintable() else " " for one in text).split())
