# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps that divide a wave into batches, and resume the nodes that were set aside. See _batches/resumable.py."""

from __future__ import annotations

import time
from collections.abc import Mapping, Sequence
from pathlib import Path

from ..._ansible import processes
from ..._batches.batch import Batch, Node, split
from ..._node.fleet import Fleet
from ..._records import Result
from ..._records.run import BatchInfo

POLL_SECONDS = 0.2


def batches_of(fleet: Fleet, nodes: Sequence[str], cluster_of: Mapping[str, str]) -> dict[str, BatchInfo]:
    """Return the batch of each of the nodes that start in the current wave."""
    forks = int(fleet.variables["ansible_forks"])
    batches: dict[str, BatchInfo] = {}
    for number, members in enumerate(split(nodes, cluster_of, forks), 1):
        directory = ""
        if len({cluster_of[name] for name in members}) > 1:
            directory = str(processes.temporary_directory() / f"dbfleet-batch-{fleet.run.id}-{fleet.wave}-{number}")
        for name in members:
            batches[name] = {"number": number, "directory": directory}
    return batches


def join_batch(fleet: Fleet) -> None:
    if directory := fleet.batch.get("directory"):
        node = Batch(Path(directory)).add(fleet.plan_node["cluster"], fleet.host.name)
        fleet.replay_dir = str(node.directory)


def is_at_risk(fleet: Fleet) -> bool:
    """Return whether the node may be drained, stopped or unverified."""
    if "before_node" in fleet.hook_files:  # it may drain the node until the last hook
        return True
    if "after_node" in fleet.hooks_failed and not fleet.failure:  # its outcome stands only until the rollback begins
        return True
    return fleet.phase_entered not in ("backup", "baseline") and not fleet.outcome


def open_round(fleet: Fleet) -> None:
    """Wait until the work of a cluster that is set aside has ended, and make all such clusters due."""
    batch = Batch(Path(fleet.batch["directory"]))
    batch.remove_finished()
    clusters = batch.clusters
    while clusters and processes.playbook_alive():
        ready = [cluster for cluster in clusters if not cluster.is_working]
        for cluster in ready:
            cluster.resume()
        if ready:
            return
        time.sleep(POLL_SECONDS)


def rewind(fleet: Fleet) -> None:
    """Restore the facts that the node had before its current phase or rollback."""
    fleet.host.set(**Node(Path(fleet.replay_dir)).replay.start())
    if fleet.phase_entered in fleet.phases:
        fleet.finished_phases = fleet.phases[: fleet.phases.index(fleet.phase_entered) + 1]


def run_command(fleet: Fleet) -> Result:
    """Run __fleet_command in a task that can be set aside: a list as the module command does, and a text as raw does.

    It sets no facts, so its task may have a loop.
    """
    command = fleet.variables["__fleet_command"]
    if isinstance(command, list):
        return fleet.host.attempt("ansible.builtin.command", argv=command)
    result = fleet.host.shell(command)
    return {**result, "failed": result["rc"] != 0}
