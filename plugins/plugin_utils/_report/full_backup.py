# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Says where a node's full backup is, and how it was verified."""

from __future__ import annotations

import json
import shlex
from collections.abc import Sequence
from pathlib import PurePosixPath

from .._records import Facts
from . import fold
from . import formatting as fmt
from .records import FullBackupReport, Line, NodeReport

TITLE = "Full backups"
_METHODS = {"started": "Read back, and started", "read": "Read back, but not started"}


def verification(proof: Facts | None) -> str:
    """Return a backup's proof as a sentence."""
    proof = proof or {}
    text = _METHODS.get(proof.get("method", ""), "NOT verified")
    if detail := proof.get("detail"):
        text += f": {detail.rstrip('.')}"
    if unchecked := proof.get("unchecked"):
        text += f". Not checked: {unchecked}"
    return text + "."


def restore_settings(backup: FullBackupReport) -> dict[str, str]:
    """Return the variables with which the playbook restore chooses a backup."""
    host_directory = PurePosixPath(backup["path"] or "").parent
    return {
        "fleet_hosts": ",".join(backup["members"]),
        "fleet_backup_dir": str(host_directory.parent),
        "fleet_backup_name": backup["name"] or "",
    }


def restore_command(backup: FullBackupReport) -> str:
    variables = json.dumps(restore_settings(backup))
    return f"ansible-playbook dbfleet.upgrade.restore -e {shlex.quote(variables)} -i INVENTORY"


def last_resort(nodes: Sequence[NodeReport]) -> list[str]:
    """Return the step that says how to restore, if there is a full backup. The first one is the example."""
    for node in nodes:
        if backup := node["full_backup"]:
            members = fmt.names(backup["members"])
            command = restore_command(backup)
            return [f"As a last resort, return {members} to the full backup, without the writes since: {command}"]
    return []


def _described(backup: FullBackupReport) -> str:
    text = f"{backup['path']}, {fmt.size(backup['bytes'])}"
    if backup["reused"]:
        text += f", written by an earlier run at {fmt.timestamp(backup['began'])}"
    return f"{text}. {verification(backup['proof'])}"


def lines(nodes: Sequence[NodeReport]) -> list[Line]:
    entries: list[Line] = []
    for node in nodes:
        if backup := node["full_backup"]:
            entries.append({"nodes": [node["name"]], "text": _described(backup)})
    return fold.lines(entries) if fold.is_large(nodes) else entries
