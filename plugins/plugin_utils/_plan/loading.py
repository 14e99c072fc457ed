# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads a saved plan from a file or from a job's artifact."""

from __future__ import annotations

import json
from collections.abc import Collection, Iterable

from ...module_utils import _limits
from ...module_utils._errors import FleetError
from .._records import Facts
from .._report.artifacts import unpack
from .model import Plan, read_plan


def load_file(path: str) -> Plan:
    try:
        return read_plan(json.loads(_limits.DOCUMENT.read(path)))
    except (OSError, ValueError, RecursionError) as error:
        raise FleetError(
            f"The saved plan {path} cannot be read: {error}",
            "a plan.json of an earlier run",
            "Check the path in fleet_plan",
        ) from error


def load_artifact(artifact: Facts) -> Plan:
    return read_plan(json.loads(unpack(artifact, "plan")))


def covering_artifact(artifacts: Iterable[Facts], hosts: Collection[str], direction: str, path: str) -> Facts:
    """Return the artifact with the largest plan that has all the hosts, or {}. Runs of its parts leave smaller ones."""
    largest: Facts = {}
    largest_size = 0
    for artifact in artifacts:
        try:
            plan = load_artifact(artifact)
        except FleetError:  # that job ended before it had a plan
            continue
        if plan.direction != direction or plan.path != path:
            continue
        planned = {node.name for node in plan.nodes}
        if planned.issuperset(hosts) and len(planned) > largest_size:
            largest = artifact
            largest_size = len(planned)
    return largest
