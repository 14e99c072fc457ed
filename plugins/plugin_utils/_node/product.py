# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The record that describes a product to the engine, and the parts that several records share."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Generic, NamedTuple, TypedDict

from .._inputs.values import target_version
from .._records import Facts, Finding
from .._records.container import Container
from .._records.full_backup import BackupContents, BackupProof, CopiedBackup
from .._records.node import NodeSummary, Recovery
from .._records.packages import DisplacedPackage, InstallInfo, NodePackages
from .._steps.scope import Role, S
from .._versions import Release, parse


class Installation(NamedTuple):
    """How a product is recognized on a host. The role's variables ROLE_package and ROLE_service override the names."""

    label: str
    package: str
    program: str
    service: str
    before: str = ""  # matches only older versions


class Health(NamedTuple):
    status: str  # ok, degraded, down or unknown
    detail: str = ""


class StartNeeds(TypedDict, total=False):
    """Options of node_start_info."""

    read: list[str]
    write: list[str]
    suffixes: list[str]
    certificate: str
    key: str
    hosts: list[str]


class Crossing(NamedTuple):
    """Whether the versions before and after a change are at least a certain one. An unknown version is not."""

    before: bool
    after: bool


def degraded_by(problem: str | None) -> Health:
    return Health("degraded", problem) if problem else Health("ok")


def api_health(node: Facts) -> Health:
    """Return the health of a node whose record has server and api."""
    if node["server"]:
        return Health("ok")
    if node.get("config_error"):
        return Health("unknown", str(node["config_error"]))
    return Health("unknown", str(node["api"]["message"] or "The API did not respond"))


@dataclass(frozen=True)
class FullBackup(Generic[S]):
    """A product's part in a full backup. Each function sees the role's defaults, and needs only its detect."""

    contents: Callable[[S], BackupContents]
    """Returns what to copy, and changes nothing. Raises FleetError if this server cannot be backed up."""
    prove: Callable[[S, CopiedBackup], BackupProof]
    """Checks the server's data, and lets its version serve a clone of the backup. The proof has what either finds."""


@dataclass(frozen=True)
class Restarter(Generic[S]):
    """A product's part in roles/fleet/tasks/restart_server.yml. Both functions see the role's defaults."""

    stop_for_hook: Callable[[S], None]
    """Prepares the stop, and stops the server if the hook while_stopped is due."""
    restart_server: Callable[[S], None]
    """Restarts the server, or starts it after the hook."""


@dataclass(frozen=True)
class Product(Role[S]):
    """A role that upgrades or migrates a product. _plan/paths.py has its versions."""

    footprint: Callable[[Facts], Iterable[str]]
    """Lists what a change installs, edits, starts or leaves besides the package, given the facts after preflight."""
    rollback_footprint: Callable[[Facts], Iterable[str]] | None = None
    """The same for the rollback of recorded_change(), if that differs."""
    restart_footprint: Callable[[Facts], Iterable[str]] = lambda _facts: ()
    """The same for a restart."""
    restarter: Restarter[S] | None = None
    """With it, its role has the entry points baseline and restart."""
    idle_footprint: Callable[[Facts], Iterable[str]] = lambda _facts: ()
    """The same for a node that keeps its version, and may have work left from an earlier run."""
    can_stay_out: Callable[[Facts, str], bool] = lambda _facts, _direction: False
    """Returns whether a change in a direction takes the node out of service in a way that only a controller ends."""
    has_failed_over: Callable[[Facts], bool] = lambda _facts: False
    """Returns whether a peer serves in the node's place, which does not count as an outage."""
    installations: Sequence[Installation] = ()
    health: Callable[[Facts], Health] = api_health
    """Judges a running node for the playbook status, given the fact ROLE_node."""
    start_needs: Callable[[S], StartNeeds] = lambda _scope: {}
    """Returns what the installed version opens when it starts, or {} if that is unknown or otherwise tested."""
    ready_probe: Callable[[S], Facts] = lambda _scope: {}
    """Returns the swap's readiness probe for the running server, or {} if there is none or it is otherwise tested.

    The engine calls it without the role's defaults, so it may read only facts.
    """
    rollback_objection: Callable[[S], str] = lambda _scope: ""
    """Returns why a failed upgrade must not be rolled back without a decision, or "". It too may read only facts."""
    login_variables: Mapping[str, str] = field(default_factory=dict)
    """The variables with which node_health_info reads the server's clients, by option. Empty if it cannot."""
    check_rolled_back: Callable[[S], list[Finding]] = lambda _scope: []
    """Returns why the node's earlier rollback is not the one that this run asks for. It sees no defaults either."""
    kept_paths: Callable[[S], StartNeeds] = lambda _scope: {}
    """Returns the files that must outlast a container."""
    inventory_error: Callable[[Facts], str] = lambda _facts: ""
    """Returns why the host's inventory entry does not identify one node, given its variables."""
    full_backup: FullBackup[S] | None = None
    """Without it, an upgrade refuses fleet_backup_dir."""
    carries_phase_start: bool = False
    """Whether each phase begins with a step outside any block. Its first call then writes the phase's journal entry."""


def summary_of(facts: Facts) -> NodeSummary:
    """Return what detection has reported about a host, given its facts."""
    return facts["fleet_node"]


def crosses(facts: Facts, first: Release) -> Crossing:
    """Return whether the node's version and its target are at least a version."""
    version = summary_of(facts).get("version") or ""
    return Crossing(before=_is_at_least(version, first), after=_is_at_least(target_version(facts), first))


def _is_at_least(text: str, first: Release) -> bool:
    version = parse(text)
    return version is not None and version.release >= first


def role_record(facts: Facts) -> Facts:
    """Return the record of the node that its role has detected, or {}."""
    role = facts.get("fleet_role")
    if role == "influxdb_to_enterprise":  # it lets the role influxdb detect its source
        role = "influxdb"
    return facts.get(f"{role}_node") or {}


def recorded_change(facts: Facts) -> Facts:
    """Return the change that a rollback would undo, or {}."""
    recovery: Recovery = facts.get("fleet_recovery") or {}
    return recovery.get("unfinished") or recovery.get("last") or {}


class Routine(str):
    """A side effect that the compact plan leaves out: the run's own files and processes, or what only a failure leads to.

    What a run edits, installs or converts is a plain string, and is always shown.
    """


RUNS_DETACHED = Routine(
    "Runs the change as a detached process, with temporary drop-ins in /run/systemd; a slow start adds one to /etc/systemd"
)


def if_rolled_back(lines: Iterable[str], loses_writes: bool = False) -> Iterator[str]:
    """Reword the side effects of a rollback for the plan of an upgrade, which is rolled back if it fails."""
    for line in lines:
        text = f"A rollback {line[0].lower()}{line[1:]}"
        yield text if loses_writes else Routine(text)


def _container_footprint(container: Container, has_target: bool) -> Iterator[str]:
    selection = container["selection"]
    for path in container["edits"]:
        yield f"Edits the image in {path}"
    if selection["files"] and not has_target:  # the file that a rollback edits is chosen with the old image
        yield f"Edits the image in {' or '.join(selection['files'])}"
    yield f"Replaces the container {selection['name']} in a detached process, and removes no volume"
    yield "Gives the data to the user of the image that starts, if that is another one"
    yield Routine(f"Runs temporary containers, and keeps a copy of the configuration in {selection['root']}")


def package_footprint(facts: Facts) -> Iterator[str]:
    """Yield what the upgrade of a package or an image does to a node, for any product."""
    packages: NodePackages = facts.get("fleet_packages") or {"new": {}, "old": {}}
    if facts.get("fleet_runtime"):
        yield "Pulls the image, and saves the running one in the state directory"
    elif not packages.get("old"):
        yield Routine("Rebuilds the installed package for a rollback, unless it is staged or cached")
    yield from swap_footprint(facts)
    displaced: list[DisplacedPackage] = facts.get("fleet_displaced") or []
    for package in displaced:
        yield f"Removes the package {package['name']}"


def swap_footprint(facts: Facts) -> Iterator[str]:
    """Yield the part of package_footprint() that a rollback has too."""
    if facts.get("fleet_runtime"):
        packages: NodePackages = facts.get("fleet_packages") or {"new": {}, "old": {}}
        yield from _container_footprint(facts["fleet_runtime"], has_target=bool(packages.get("new")))
        return
    installation: InstallInfo = facts.get("fleet_installation") or {}
    yield RUNS_DETACHED
    for path in installation.get("kept", ()):
        yield Routine(f"Keeps {path} in place of the package's")
    if installation.get("noexec"):
        yield Routine("Runs the new binary for its tests from a temporary copy in /usr/lib/dbfleet")
