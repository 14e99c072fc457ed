# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Controller cost of cloudant_sync on idle clusters of several sizes."""

from __future__ import annotations

import itertools
import json
import subprocess
from dataclasses import dataclass

from common import ToolError

from dbfleet_bench.fleets import Bench
from dbfleet_bench.gate import command, environment
from dbfleet_lab.shell import PATIENCE

TARGET = 1.25
"""Maximum ratio of the cost per replica to that in any smaller cluster."""

JUDGED = ("requests", "cpu_seconds")
"""The module's own costs."""


@dataclass(frozen=True)
class CheckCost:
    """Median cost of one check. All replicas are in sync, so each is queried once."""

    copies: int
    """Shard replicas in the whole cluster."""
    databases: int
    requests: float
    seconds: float
    """Wall time, mostly spent in the servers, which share the machine."""
    cpu_seconds: float
    """User and system time of the module, excluding Ansible."""


@dataclass(frozen=True)
class Growth:
    """`ratio` is the largest increase in requests or CPU time per replica over any smaller cluster."""

    target: float
    ratio: float
    met: bool
    looks: list[CheckCost]


def measure(bench: Bench, repeat: int, copies: list[int]) -> Growth:
    """Check one growing cluster from a single process."""
    program = command(bench.installation, "gate_cost.py", *map(str, [repeat, *sorted(copies)]))
    result = subprocess.run(
        program, env=environment(bench.installation), stdout=subprocess.PIPE, text=True, check=False, timeout=PATIENCE
    )
    if result.returncode != 0:
        raise ToolError(f"exit code {result.returncode} from gate_cost.py")
    return evaluate([CheckCost(**found) for found in json.loads(result.stdout)])


def evaluate(looks: list[CheckCost]) -> Growth:
    """Compare every size with every smaller one, because fixed costs dominate the smallest."""
    pairs = itertools.combinations(looks, 2)
    found = max((relative(larger, smaller, cost) for smaller, larger in pairs for cost in JUDGED), default=1.0)
    return Growth(TARGET, found, found <= TARGET, looks)


def relative(look: CheckCost, base: CheckCost, cost: str) -> float:
    """Return the ratio of two clusters' costs per replica. `cost` names the field."""
    return float(getattr(look, cost) / look.copies / (getattr(base, cost) / base.copies))
