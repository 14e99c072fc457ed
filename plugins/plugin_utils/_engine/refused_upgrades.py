# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The controller's note of the upgrades that preflight has refused: the directory refused in fleet_report_dir.

A pipeline may answer any failed upgrade with a rollback, which must not undo the upgrade before it. A refused run writes
nothing on a node, so it cannot leave the note of awaited.py. The report cannot serve either, because a rollback replaces it.

Each product and host has a file with a target and a time, because each host is inspected in a process of its own.
A file has no effect once the node has a later upgrade.
A controller with another fleet_report_dir does not see it.
"""

from __future__ import annotations

import json
import time
from collections.abc import Mapping
from pathlib import Path
from urllib.parse import quote

from ...module_utils._errors import FleetError
from .._report import files

DIRECTORY = "refused"


def add(report_dir: str, targets: Mapping[tuple[str, str], str]) -> None:
    """Note a refused upgrade, given its target for each product and host."""
    if not targets:
        return
    texts = {}
    for (product, host), target in targets.items():
        texts[_file_name(product, host)] = files.dumped({"target": target, "time": time.time()})
    files.write(Path(report_dir, DIRECTORY), texts)


def target_since(report_dir: str, product: str, host: str, moment: float) -> str:
    """Return the target of a node's upgrade that was refused after a moment, or ""."""
    path = Path(report_dir, DIRECTORY, _file_name(product, host))
    if not path.exists():
        return ""
    try:
        refusal = json.loads(path.read_bytes())
    except (OSError, ValueError) as error:
        raise FleetError(f"{path} cannot be read: {error}", remedy="delete it") from error
    if refusal["time"] <= moment:
        return ""
    return str(refusal["target"])


def _file_name(product: str, host: str) -> str:
    return f"{product}-{quote(host, safe='')}.json"
