# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The controller's note of the upgrades that preflight has refused: refused.json in fleet_report_dir.

A pipeline may answer any failed upgrade with a rollback, which must not undo the upgrade before it. A refused run writes
nothing on a node, so it cannot leave the note of awaited.py. The report cannot serve either, because a rollback replaces it.

The file has a target and a time for each product and host. An entry has no effect once the node has a later upgrade.
A controller with another fleet_report_dir does not see it.
"""

from __future__ import annotations

import json
import time
from collections.abc import Mapping
from pathlib import Path
from typing import TypedDict

from ...module_utils._errors import FleetError
from .._report import files

NAME = "refused.json"


class _Refusal(TypedDict):
    target: str
    time: float


def add(report_dir: str, targets: Mapping[tuple[str, str], str]) -> None:
    """Note a refused upgrade, given its target for each product and host."""
    if not targets:
        return
    refusals = _read(report_dir)
    for (product, host), target in targets.items():
        refusals.setdefault(product, {})[host] = {"target": target, "time": time.time()}
    files.write(Path(report_dir), {NAME: files.dumped(refusals)})


def target_since(report_dir: str, product: str, host: str, moment: float) -> str:
    """Return the target of a node's upgrade that was refused after a moment, or ""."""
    refusal = _read(report_dir).get(product, {}).get(host)
    if not refusal or refusal["time"] <= moment:
        return ""
    return refusal["target"]


def _read(report_dir: str) -> dict[str, dict[str, _Refusal]]:
    path = Path(report_dir, NAME)
    if not path.exists():
        return {}
    try:
        return json.loads(path.read_bytes())
    except (OSError, ValueError) as error:
        raise FleetError(f"{path} cannot be read: {error}", remedy="delete it") from error
