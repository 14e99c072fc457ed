# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The records that steps keep in facts. This file has those that all subjects share.

Ansible passes plain dictionaries, so only mypy checks these types. A record that is built in steps, or is {} until it
is known, has total=False. A parameter of the type Facts accepts any record, and loses the check of its keys.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Literal, TypedDict

Facts = Mapping[str, Any]
"""Any other mapping, usually a module's result, whose keys the module documents."""

Result = dict[str, Any]
"""The result of a module, or its arguments."""

HostVars = Mapping[str, Facts]
"""The variables of each host, by name."""

Severity = Literal["error", "blocker", "warning", "info"]
"""An error stops the run. A blocker stops it unless its id is in fleet_accept."""


class FindingDetails(TypedDict, total=False):
    """What decisions read in place of a finding's message. _plan/subjects.py compares the first three."""

    kind: str  # which case, if an id has several
    subjects: list[str] | None  # all that it is about, by names that last; [] if that is only the node
    amount: int | None  # how much it loses, such as a number of points
    needs_review: bool  # only a new saved plan can accept it


class Finding(FindingDetails):
    """An item of fleet_findings. meta/findings describes the ids."""

    id: str
    severity: Severity
    message: str
    remedy: str


class ModuleResult(TypedDict, total=False):
    """What Ansible lets any module return. A subclass adds its own keys; after a failure, those are missing."""

    changed: bool
    failed: bool
    unreachable: bool
    msg: str
    invocation: Facts
