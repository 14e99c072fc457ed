# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Words for the servers whose process ended while a run only inspected them (_node/live_process.py)."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import TypeVar

from ...module_utils._evidence import INTERRUPTED
from .._records import Facts
from . import formatting as fmt

F = TypeVar("F", bound=Facts)

TITLE = "Server interrupted"
STEP = "Check that the server serves. Find out from its log why it stopped, before you repeat the run."


def among(findings: Iterable[F]) -> list[F]:
    return [finding for finding in findings if finding["id"] == INTERRUPTED]


def hosts(nodes: Iterable[Facts]) -> list[str]:
    """Return the names of the report's nodes whose server was interrupted."""
    return [node["name"] for node in nodes if among(node["findings"])]


def headline(names: Sequence[str]) -> str:
    """Return the sentence with which every result begins."""
    return f"The server on {fmt.hosts(names)} stopped or restarted while this run was only inspecting it."


def unchanged(nodes: Iterable[Facts]) -> str:
    """Return what a run that has installed nothing may claim."""
    return "nothing was installed" if hosts(nodes) else "nothing was changed"
