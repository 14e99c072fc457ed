# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Prints the status of a fleet, and writes status.json."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from ansible.module_utils.common.validation import check_type_path

from .._ansible import console
from .._records import Facts, Result
from .._report import files, interruptions, out_of_service
from .._report.sanitize import to_builtin, without_secrets
from .._status.backups import FAIL_STRICT, OK
from .._status.table import backup_table, table

NOT_STRICT = "fleet_status_strict does not require a recent backup. To monitor that, read the verdicts in status.json."


def document(nodes: Sequence[Facts], backups: Sequence[Facts], absent: Sequence[Facts]) -> Result:
    """Return the content of status.json, with secrets masked. absent: the nodes that may be out of service."""
    return {
        "format": 1,
        "nodes": without_secrets(to_builtin(nodes)),
        "out_of_service": without_secrets(to_builtin(absent)),
        "backups": without_secrets(to_builtin(backups)),
    }


def show(status: Facts, is_strict: bool) -> None:
    """Print the tables of nodes and backups, and what needs attention."""
    nodes = status["nodes"]
    backups = status["backups"]
    if interrupted := [node["name"] for node in nodes if interruptions.among(node.get("drift", ()))]:
        console.show(interruptions.headline(interrupted))
    console.show(table(nodes))
    if backups:
        console.show("\n" + backup_table(backups, shows_all=console.is_verbose()))
    if is_strict and any(server["verdict"] not in (OK, *FAIL_STRICT) for server in backups):
        console.show(NOT_STRICT)
    if absent := status["out_of_service"]:
        console.show("\n".join(["", out_of_service.headline(absent), *out_of_service.lines(absent)]))


def write(status: Facts, dest: str) -> None:
    files.write(Path(check_type_path(dest)), {"status.json": files.dumped(status)})
