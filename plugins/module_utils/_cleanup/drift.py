# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the changes from outside after which a backup may be needed, or be the only copy of some data. Read-only.

For each product with a backup that still offers a rollback, it reports a server that is down or has crashed, a version that was
downgraded or data that has diverged (see _node_state.py), and a data directory that has lost all its shards since the
last snapshot. An InfluxDB server that has joined a cluster is not checked.

The running version is not checked. A data directory that has lost only some of its shards passes.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os

from .. import _annotations as t  # noqa: F401
from .. import _product_names
from .._evidence import RELAPSED
from .._host import run_state
from .._host.binding import Binding
from .._host.paths import os_path
from .._host.store import read_json
from .._influxdb.formats import shard
from .._influxdb.formats.integrity import is_internal
from .._influxdb.snapshot import snapshot
from .._node_state import APPLIED, FINDINGS, Evidence, state_of
from .._packages import installed
from .._release import number
from . import container, relapse

Finding = collections.namedtuple("Finding", ["id", "problem", "remedy"])
"""id: what fleet_accept must contain for the cleanup to go ahead."""

CONTAINER_DOWN = Finding(
    "service-not-running", "The container is not running, and may need its saved image", "start it, or roll back"
)
RELAPSE_REMEDY = "look at its log. If the new version is the cause, run dbfleet.upgrade.rollback"
DRIFTED_STATES = ("downgraded", "diverged")
"""The state "removed" is not among them: an archive install has no package, and so looks removed."""


def find(state_dir, run, products=tuple(_product_names.ALL)):
    # type: (str, t.Callable[[list[str]], t.Any], t.Iterable[str]) -> t.Iterator[Finding]
    """Yield the findings of each product."""
    for product in products:
        state = run_state.state(state_dir, product)
        has_joined = (state["join"] or {}).get("phase") == "joined"
        if has_joined:
            continue
        changes = [change for change in state["changes"] if change["id"].startswith(product)]
        ids_with_backup = [change["id"] for change in changes if change["id"] in state["backups"]]
        if not ids_with_backup:
            continue
        latest_backup = os.path.join(state_dir, "backup", ids_with_backup[-1])

        container_state = container.state(state_dir, product)
        if container_state.is_down:
            yield CONTAINER_DOWN

        evidence = Evidence(
            installed=container_state.version or _installed_version(latest_backup, run),
            running="",
            wrote=None,
            foreign="",
            unfinished=False,
            changes=changes,
            backups=state["backups"],
        )
        node_state = state_of(evidence)
        if node_state.name in DRIFTED_STATES:
            yield Finding(FINDINGS[node_state.name], node_state.message, node_state.remedy)

        snapshots = snapshot.finished(latest_backup)
        if snapshots and _is_only_copy(snapshots[-1].manifest):
            yield _data_gone(snapshots[-1])

        last_change = changes[-1]
        if last_change["phase"] == APPLIED and last_change["id"] in ids_with_backup:
            problem = _relapse(state_dir, product, latest_backup, container_state, run)
            if problem:
                yield Finding(RELAPSED, problem, RELAPSE_REMEDY)


def standing_upgrades(state_dir, products):
    # type: (str, t.Iterable[str]) -> list[dict[str, t.Any]]
    """Return the result upgrades of node_cleanup: each product's last change, if that can still be rolled back."""
    upgrades = []
    for product in products:
        state = run_state.state(state_dir, product)
        if not state["changes"]:
            continue
        change = state["changes"][-1]
        if change["phase"] == APPLIED and change["id"] in state["backups"]:
            upgrades.append({"id": change["id"], "container": Binding(state_dir, product).read()})
    return upgrades


def _relapse(state_dir, product, backup, container_state, run):
    # type: (str, str, str, container.ContainerState, t.Callable[[list[str]], t.Any]) -> str
    if not run_state.container(state_dir, product):
        return relapse.problem(state_dir, product, backup, run)
    if container_state.is_down:  # that is a finding of its own
        return ""
    if container_state.has_crashed:
        return "The container has crashed since its upgrade"
    return relapse.problem_of_container(state_dir, product, backup)


def _installed_version(backup, run):
    # type: (str, t.Callable[[list[str]], t.Any]) -> str
    """Return the installed version of the package that a change is about, or "" if there is none."""
    before = read_json(os.path.join(backup, "swap", "before.json"))
    new_name = before.get("successor")  # only if the change gave the package another name
    old_name = before.get("package", {}).get("name")
    names = [name for name in (new_name, old_name) if name]
    if names == ["influxdb2"]:
        # The package of InfluxDB 1.x replaces that of 2.x.
        names.append("influxdb")
    for name in names:
        version = installed.package(name, run)["upstream"]
        if version:
            return number(version)
    return ""


def _is_only_copy(manifest):
    # type: (dict[str, t.Any]) -> bool
    """Return whether a snapshot has shards, while the data directory that it was taken from has none."""
    # Shards of _internal do not count, because an empty server of 1.x creates that database by itself.
    if all(is_internal(name) for name in manifest.get("shards", ())):
        return False
    data_dir = os_path(manifest["dirs"]["data"])
    live_shards = shard.present(data_dir)
    return all(is_internal(os.path.relpath(path, data_dir)) for path in live_shards)


def _data_gone(last_snapshot):
    # type: (snapshot.Snapshot) -> Finding
    data_dir = last_snapshot.manifest["dirs"]["data"]
    problem = "{0} has no shards any more, so {1} may be their only copy".format(data_dir, last_snapshot.path)
    return Finding("data-gone", problem, "mount or restore the directory, unless you moved or dropped the data")
