# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Who works and who waits in a batch, and when a slow cluster is set aside.

A task sees other hosts' facts only as they were when it began. So this state is kept in the directories
BATCH/CLUSTER/NODE on the controller. The nodes of a cluster that change together rely on taking each task together,
and are therefore set aside and resumed as one.
"""

from __future__ import annotations

import fcntl
import hashlib
import json
import shutil
from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import IO

from ...module_utils._host.files import replacing
from .replay import Replay

MAX_NODES = 5
"""With more, the controller's own work for the others would keep a node waiting."""
PATIENCE = 3.0
"""Seconds. While the clusters finish a task at shorter intervals, waiting costs them less than replays would."""
BUDGET = 50.0
"""The seconds that a node at risk waits in all, while it keeps pace with others."""
BUDGET_WHEN_SET_ASIDE = 15.0
"""Less, because the node also has to wait for replays."""
SHARE_PER_TASK = 1 / 3
"""Of what remains of a budget."""
SHORTEST_TASK = 0.2
"""Seconds for which a task runs in any case. Many only set a fact."""
LONGEST_START = 15.0
"""Seconds after which a member that has not started a task is taken to have another one."""


def split(nodes: Sequence[str], cluster_of: Mapping[str, str], forks: int) -> list[list[str]]:
    """Return a wave's batches, in which no node has to wait for a fork that another cluster occupies."""
    members: dict[str, list[str]] = {}
    for name in nodes:
        members.setdefault(cluster_of[name], []).append(name)
    size = min(forks, MAX_NODES)
    batches: list[list[str]] = []
    for together in members.values():
        if batches and len(batches[-1]) + len(together) <= size:
            batches[-1] += together
        else:
            batches.append(together)
    return batches


@dataclass(frozen=True)
class Wait:
    """A node's state after its last task."""

    since: float = 0.0
    is_at_risk: bool = False
    earlier_seconds: float = 0.0

    def total(self, now: float) -> float:
        """Return how long the node has been at risk without a task running for it."""
        if not self.is_at_risk:
            return self.earlier_seconds
        return self.earlier_seconds + now - self.since

    def patience(self, now: float, is_set_aside: bool) -> float:
        """Return the seconds for which one task of another cluster may hold up this node."""
        if is_set_aside:
            return max(SHORTEST_TASK, SHARE_PER_TASK * (BUDGET_WHEN_SET_ASIDE - self.total(now)))
        return max(PATIENCE, SHARE_PER_TASK * (BUDGET - self.total(now)))


@dataclass(frozen=True)
class Node:
    directory: Path

    @property
    def cluster(self) -> Cluster:
        return Cluster(self.directory.parent)

    @property
    def replay(self) -> Replay:
        return Replay(self.directory)

    def open_lock(self) -> IO[bytes]:
        """Open the file that is locked while a task runs for the node. Even a killed process releases it."""
        return (self.directory / "lock").open("a+b")

    @property
    def is_working(self) -> bool:
        with self.open_lock() as lock:
            try:
                fcntl.flock(lock, fcntl.LOCK_SH | fcntl.LOCK_NB)
            except BlockingIOError:
                return True
        return False

    def record_start(self, task: str) -> None:
        (self.directory / "task").write_bytes(task.encode())

    def has_started(self, task: str) -> bool:
        """Return whether this is the node's latest task."""
        file = self.directory / "task"
        return file.exists() and file.read_bytes() == task.encode()

    def read_wait(self) -> Wait:
        try:
            return Wait(**json.loads((self.directory / "wait").read_bytes()))
        except FileNotFoundError:  # before its first task
            return Wait()

    def write_wait(self, wait: Wait) -> None:
        with replacing(str(self.directory / "wait"), durable=False) as stream:
            stream.write(json.dumps(asdict(wait)).encode())


@dataclass(frozen=True)
class Cluster:
    directory: Path

    @property
    def nodes(self) -> list[Node]:
        return [Node(path) for path in self.directory.iterdir() if path.is_dir()]

    @property
    def is_working(self) -> bool:
        return any(node.is_working for node in self.nodes)

    @property
    def _marker(self) -> Path:
        return self.directory / "set-aside"  # roles/fleet/vars/main.yml tests whether it exists

    @property
    def is_set_aside(self) -> bool:
        return self._marker.exists()

    def set_aside(self) -> None:
        self._marker.touch()

    def resume(self) -> None:
        for node in self.nodes:
            node.replay.rewind()
        self._marker.unlink()

    def is_starting(self, task: str, seconds: float) -> bool:
        """Return whether a member may yet start a task. It must not skip it, because the others may wait for it there."""
        return seconds < LONGEST_START and not all(node.has_started(task) for node in self.nodes)

    def wait_at_risk(self) -> Wait | None:
        """Return the wait of the last node at risk to finish a task, unless the cluster still waits for itself."""
        if self.is_working:
            return None
        waits = [node.read_wait() for node in self.nodes]
        at_risk = [wait for wait in waits if wait.is_at_risk]
        return max(at_risk, key=lambda wait: wait.since, default=None)

    def holds_up_another(self, task_started: float, now: float) -> bool:
        """Return whether this cluster's running task has kept a node at risk waiting for too long."""
        delays = []
        for other in Batch(self.directory.parent).clusters:
            wait = other.wait_at_risk()
            if other == self or not wait:
                continue
            delay = now - max(wait.since, task_started)
            if delay > wait.patience(now, other.is_set_aside):
                return True
            delays.append(delay)
        return bool(delays) and min(delays) > PATIENCE


@dataclass(frozen=True)
class Batch:
    directory: Path

    @property
    def clusters(self) -> list[Cluster]:
        return [Cluster(path) for path in self.directory.iterdir()]

    def add(self, cluster: str, name: str) -> Node:
        directory = self.directory / _file_name(cluster) / _file_name(name)
        directory.mkdir(parents=True, exist_ok=True)
        return Node(directory)

    def remove_finished(self) -> None:
        """Call this between rounds, when every cluster has either run all its tasks or is set aside."""
        for cluster in self.clusters:
            if not cluster.is_set_aside:
                shutil.rmtree(cluster.directory)


def _file_name(name: str) -> str:
    return hashlib.sha256(name.encode()).hexdigest()
