# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The planner's input and output records, and their JSON form."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from typing import Any, NamedTuple

from .._records.packages import PlanPackage
from .._records.plan import PlanEntry, PlanFinding, PlanRecord, PlanStep
from .._report.formatting import image_label
from .._report.normalize import HOOKS
from .amounts import read_amount, read_wave_sizes
from .path import Step
from .reader import Reader

SCHEMA = 1
SEVERITIES = ("error", "blocker", "warning", "info")

# The states of a planned node.
UPGRADE = "upgrade"  # this run changes it, in whichever direction
NOTHING = "nothing"  # it is only verified
REFUSED = "refused"
LATER = "later"  # its wave comes after fleet_pause_after
STATES = (UPGRADE, NOTHING, REFUSED, LATER)

# The verdicts on a whole plan.
GO = "go"
VERDICTS = (GO, REFUSED, NOTHING)

# The directions of a run.
FORWARD = "upgrade"
RECOVER = "recover"  # undoes an interrupted change
ROLLBACK = "rollback"  # also undoes the last finished change
RESTART = "restart"  # keeps the version
DIRECTIONS = (FORWARD, RECOVER, ROLLBACK, RESTART)
ROLLOUTS = (FORWARD, RESTART)
"""The directions that have canaries, and are refused as a whole. The others may be urgent."""

# The value of a node's hold if fleet_hold applies and the package is not held yet.
HOLD_DUE = "due"

DEFAULT_CANARIES = 1
DEFAULT_WAVE_LIMIT = 10


def release_of(product: str, target: str) -> str:
    """Return what nodes have in common if one can be the canary of another."""
    return f"{product} {target}"


@dataclass(frozen=True)
class Finding:
    """The result of a check. node is "" if it concerns the whole run."""

    node: str
    id: str
    severity: str
    message: str
    remedy: str
    accepted: bool = False
    kind: str = ""
    subjects: tuple[str, ...] | None = None
    amount: int | None = None
    needs_review: bool = False
    has_only_text: bool = False  # it is from a plan before 0.6.0

    @property
    def stops(self) -> bool:
        """Return whether the finding stops the run."""
        if self.severity == "blocker":
            return not self.accepted
        return self.severity == "error"

    def to_dict(self) -> PlanFinding:
        record: PlanFinding = {
            "node": self.node,
            "id": self.id,
            "severity": self.severity,
            "message": self.message,
            "remedy": self.remedy,
            "accepted": self.accepted,
        }
        if not self.has_only_text:
            record["kind"] = self.kind
            record["subjects"] = None if self.subjects is None else list(self.subjects)
            record["amount"] = self.amount
            record["needs_review"] = self.needs_review
        return record


def read_finding(data: Reader, node: str, accepted: bool) -> Finding:
    """Read a finding from a check or a saved plan."""
    if not data.text("id"):
        raise data.invalid("id", "the name of the check")
    severity = data.one_of("severity", SEVERITIES)
    return Finding(
        node,
        data.text("id"),
        severity,
        data.text("message"),
        data.text("remedy"),
        accepted,
        kind=data.text("kind"),
        subjects=tuple(data.texts("subjects")) if data.has_value("subjects") else None,
        amount=data.number("amount") if data.has_value("amount") else None,
        needs_review=data.flag("needs_review", default=False),
    )


def mark_accepted(finding: Finding, accept: tuple[str, ...]) -> Finding:
    """Mark a finding as accepted if it is a blocker listed in accept."""
    is_accepted = finding.severity == "blocker" and finding.id in accept
    return replace(finding, accepted=is_accepted)


@dataclass(frozen=True)
class Package:
    """The package to install. Unknown fields are empty."""

    name: str
    version: str
    arch: str
    sha256: str
    size: int
    source: str = field(default="", compare=False)  # a saved plan does not have it

    @property
    def image(self) -> str:
        """The image's reference, or "" if this is a package file."""
        return self.name if image_label(self.name) else ""

    def to_dict(self) -> PlanPackage:
        return {"name": self.name, "version": self.version, "arch": self.arch, "sha256": self.sha256, "size": self.size}


def read_package_facts(data: Reader | None) -> Package | None:
    """Read a package's metadata."""
    if data is None:
        return None
    name = data.text("image") or data.text("name")
    return Package(
        name, data.text("version"), data.text("arch"), data.text("sha256"), data.number("size"), data.text("source")
    )


@dataclass(frozen=True)
class Change:
    """A finished or interrupted version change. Recovery finishes a one_way change instead of undoing it."""

    id: str
    source: str
    target: str
    one_way: bool = False


def read_change(data: Reader | None) -> Change | None:
    """Read a change that was found on a node."""
    if data is None:
        return None
    return Change(data.text("id"), data.text("source"), data.text("target"), data.flag("one_way", default=False))


@dataclass(frozen=True)
class LatestUpgrade:
    """The last upgrade that a run began on a node. _records/change.py describes the fields."""

    change: Change
    runs: tuple[str, ...]
    began: int
    awaited: str


def _read_latest_upgrade(data: Reader | None) -> LatestUpgrade | None:
    if data is None:
        return None
    change = Change(data.text("id"), data.text("source"), data.text("target"))
    return LatestUpgrade(change, tuple(data.texts("runs")), data.integer("began"), data.text("awaited"))


class Hook(NamedTuple):
    """An operator's task file, and the point of the run at which it is included."""

    name: str
    file: str
    sha256: str = ""  # "" if unknown, as in the plans of earlier releases


@dataclass(frozen=True)
class Node:
    """A detected node and its settings. The option nodes of fleet_plan documents the fields."""

    name: str
    machine: str
    cluster: str
    rank: int
    product: str
    version: str
    target_version: str
    package: Package | None
    accept: tuple[str, ...]
    arch: str
    package_manager: str
    role: str
    path: str
    disk_free: int
    disk_needed: int
    snapshot_bytes: int
    rollback_removed: bool
    findings: tuple[Finding, ...]
    unfinished: Change | None
    last: Change | None
    moved: bool
    reachable: bool
    reason: str
    hooks: tuple[Hook, ...]
    revision: tuple[str, ...] = ()
    footprint: tuple[str, ...] = ()
    routine_footprint: tuple[str, ...] = ()
    idle_footprint: tuple[str, ...] = ()  # if the node keeps its version
    hold: str = ""  # held or due, if fleet_hold applies
    full_backup: str = ""  # the directory, if the change has one
    excluded: str = ""  # why the run must not change it
    failed_phase: str = ""  # of its last attempt with the same package
    upgraded: bool = False  # by an earlier run, to its target
    is_interrupted: bool = False
    has_pending_hooks: bool = False
    is_unverified: bool = False  # the data, after an earlier run's upgrade
    is_rolled_back: bool = False  # as far as this rollback asks for
    needs_downgrade: bool = False  # then last is an upgrade from outside, or None if a finding rules that out
    latest_upgrade: LatestUpgrade | None = None
    has_outside_peers: bool = False  # its cluster has members that are not selected
    restart_reasons: tuple[str, ...] = ()

    @property
    def has_work_left(self) -> bool:
        """Whether this run finishes something that an earlier one has begun."""
        return self.is_interrupted or self.has_pending_hooks or self.is_unverified


def _read_hooks(node: Reader) -> tuple[Hook, ...]:
    files = node.part("hooks")
    if files is None:
        return ()
    digests = node.part("hook_sha256") or Reader({}, node.where)
    hooks = [Hook(name, files.text(name), digests.text(name)) for name in ("preflight", *HOOKS)]
    return tuple(hook for hook in hooks if hook.file)


def _read_node_findings(data: Reader, node: str, accept: tuple[str, ...]) -> tuple[Finding, ...]:
    findings = [read_finding(finding, node, accepted=False) for finding in data.parts("findings")]
    return tuple(mark_accepted(finding, accept) for finding in findings)


def read_node(entry: Any) -> Node:
    """Read a node. By default it is its own cluster."""
    data = Reader(entry, "A node")
    name = data.text("name")
    if not name:
        raise data.invalid("name", "the name of the host")
    data.where = f"Node {name}"
    disk = data.part("disk")
    accept = tuple(data.texts("accept"))
    return Node(
        name=name,
        machine=data.text("machine"),
        cluster=data.text("cluster") or name,
        rank=data.integer("rank"),
        target_version=data.text("target_version"),
        package=read_package_facts(data.part("package")),
        accept=accept,
        unfinished=read_change(data.part("unfinished")),
        last=read_change(data.part("last")),
        moved=data.flag("moved", default=False),
        product=data.text("product"),
        version=data.text("version"),
        arch=data.text("arch"),
        package_manager=data.text("package_manager"),
        role=data.text("role"),
        path=data.text("path"),
        disk_free=disk.number("state_dir_free") if disk else 0,
        disk_needed=disk.number("needed") if disk else 0,
        snapshot_bytes=data.number("snapshot_bytes"),
        rollback_removed=data.flag("rollback_removed", default=False),
        findings=_read_node_findings(data, name, accept),
        hooks=_read_hooks(data),
        revision=tuple(data.texts("revision")),
        footprint=tuple(data.texts("footprint")),
        routine_footprint=tuple(data.texts("routine_footprint")),
        idle_footprint=tuple(data.texts("idle_footprint")),
        hold=data.text("hold"),
        full_backup=data.text("full_backup"),
        excluded=data.text("excluded"),
        failed_phase=data.text("failed_phase"),
        upgraded=data.flag("upgraded", default=False),
        is_interrupted=data.flag("interrupted", default=False) or bool(data.part("unfinished")),
        has_pending_hooks=data.flag("hooks_pending", default=False),
        is_unverified=data.flag("unverified", default=False),
        is_rolled_back=data.flag("rolled_back", default=False),
        needs_downgrade=data.flag("needs_downgrade", default=False),
        latest_upgrade=_read_latest_upgrade(data.part("latest_upgrade")),
        has_outside_peers=data.flag("has_outside_peers", default=False),
        restart_reasons=tuple(data.texts("restart_reasons")),
        reachable=data.flag("reachable"),
        reason=data.text("reason"),
    )


@dataclass(frozen=True)
class Options:
    """The settings of the whole run. The module fleet_plan documents the fields."""

    direction: str = FORWARD
    path: str = ""
    canary: int | None = None
    wave_limit: int = DEFAULT_WAVE_LIMIT
    pause_after: int = 0
    soak_time: int = 0
    deadline: int = 0
    wave_sizes: tuple[str, ...] = ()
    max_failures: str = ""
    skip_refused: str = "0"
    rollback_run: tuple[str, ...] = ()
    rollback_version: str = ""
    restart_all: str = ""
    rollback_command: str = "ansible-playbook dbfleet.upgrade.rollback -i INVENTORY"
    omitted_options: tuple[str, ...] = ()
    saved_canaries: tuple[str, ...] = ()
    pools_progress: bool = False  # all products share their canaries, and any node at its target counts


def _read_rollout(data: Reader) -> dict[str, Any]:
    """Read the fields that Options and Plan have for a rollout."""
    return {
        "wave_sizes": read_wave_sizes(data.items("wave_sizes"), "wave_sizes"),
        "max_failures": read_amount(data.text("max_failures"), "max_failures"),
        "skip_refused": read_amount(data.text("skip_refused"), "skip_refused") or "0",
        "rollback_run": tuple(data.texts("rollback_run")),
    }


def read_options(entry: Any) -> Options:
    """Read the options and apply their defaults."""
    data = Reader(entry, "The plan's options")
    direction = data.one_of("direction", DIRECTIONS) if "direction" in entry else FORWARD
    has_default_canaries = direction in ROLLOUTS and entry.get("canary") is None
    return Options(
        direction=direction,
        path=data.text("path"),
        canary=None if has_default_canaries else data.number("canary"),
        saved_canaries=tuple(data.texts("saved_canaries")),
        pools_progress=data.flag("pools_progress", default=False),
        wave_limit=data.number("wave_limit") if "wave_limit" in entry else Options.wave_limit,
        pause_after=data.number("pause_after"),
        soak_time=data.number("soak_time"),
        deadline=data.number("deadline"),
        rollback_version=data.text("rollback_version"),
        restart_all=data.text("restart_all"),
        rollback_command=data.text("rollback_command") or Options.rollback_command,
        omitted_options=tuple(data.texts("omitted_options")),
        **_read_rollout(data),
    )


@dataclass(frozen=True)
class PlannedNode:
    """A node's plan entry.

    wave: counts from 1; 0 if the node has none.
    after: the nodes that must succeed first.
    moves: its data migrates to another cluster.
    backup_id: the id of the change, PATH-FROM-TO, which also names its backup directory.
    footprint: the side effects of the run on the node.
    """

    name: str
    cluster: str
    product: str
    from_version: str
    to_version: str
    path: str
    role: str
    state: str
    reason: str = ""
    wave: int = 0
    after: tuple[str, ...] = ()
    steps: tuple[Step, ...] = ()
    one_way: bool = False
    moves: bool = False
    disk_needed: int = 0
    snapshot_bytes: int = 0
    backup_id: str = ""
    package: Package | None = None
    hooks: tuple[Hook, ...] = ()
    footprint: tuple[str, ...] = ()
    hold: str = ""  # held or due, if fleet_hold applies
    full_backup: str = ""  # the directory, if the change has one
    reason_kind: str = ""
    routine_footprint: tuple[str, ...] = field(default=(), compare=False)  # only for the terminal

    @property
    def image(self) -> str:
        """The reference of the image to run, or "" if there is none."""
        return self.package.image if self.package else ""

    @property
    def hook_files(self) -> dict[str, str]:
        """The file of each hook, by its name."""
        return {hook.name: hook.file for hook in self.hooks}

    def to_dict(self) -> PlanEntry:
        """Write the node for JSON."""
        steps: list[PlanStep] = [{"name": step.name, "reversible": step.reversible} for step in self.steps]
        return {
            "name": self.name,
            "cluster": self.cluster,
            "product": self.product,
            "path": self.path,
            "role": self.role,
            "state": self.state,
            "reason": self.reason,
            "reason_kind": self.reason_kind,
            "wave": self.wave or None,
            "after": list(self.after),
            "steps": steps,
            "one_way": self.one_way,
            "moves": self.moves,
            "disk_needed": self.disk_needed,
            "snapshot_bytes": self.snapshot_bytes,
            "backup_id": self.backup_id,
            "package": self.package.to_dict() if self.package else None,
            "hooks": self.hook_files,
            "hook_sha256": {hook.name: hook.sha256 for hook in self.hooks},
            "footprint": list(self.footprint),
            "hold": self.hold,
            "full_backup": self.full_backup,
            "from": self.from_version,
            "to": self.to_version,
        }


def plan_entry(node: Node, options: Options, state: str, reason: str = "") -> PlannedNode:
    """Return a node's entry, without a path or a wave."""
    return PlannedNode(
        name=node.name,
        cluster=node.cluster,
        product=node.product,
        from_version=node.version,
        to_version=node.target_version if options.direction == FORWARD else node.version,
        path="",
        role=node.role or options.path,
        state=state,
        reason=reason,
        hooks=node.hooks,
        hold=node.hold,
        full_backup=node.full_backup,
        footprint=node.idle_footprint if state == NOTHING else (),
    )


def refuse(planned: Sequence[PlannedNode], findings: Sequence[Finding]) -> list[PlannedNode]:
    """Mark the nodes that have one of these findings as refused."""
    reasons = {finding.node: finding.message for finding in findings}
    entries = []
    for node in planned:
        if node.name in reasons:
            entries.append(replace(node, state=REFUSED, reason=reasons[node.name]))
        else:
            entries.append(node)
    return entries


def _read_planned_node(data: Reader) -> PlannedNode:
    return PlannedNode(
        name=data.text("name"),
        cluster=data.text("cluster"),
        product=data.text("product"),
        from_version=data.text("from"),
        to_version=data.text("to"),
        path=data.text("path"),
        role=data.text("role"),
        state=data.one_of("state", STATES),
        reason=data.text("reason"),
        reason_kind=data.text("reason_kind"),
        wave=data.number("wave"),
        after=tuple(data.texts("after")),
        steps=tuple(Step(step.text("name"), step.flag("reversible")) for step in data.parts("steps")),
        one_way=data.flag("one_way"),
        moves=data.flag("moves", default=False),
        disk_needed=data.number("disk_needed"),
        snapshot_bytes=data.number("snapshot_bytes"),
        hooks=_read_hooks(data),
        footprint=tuple(data.texts("footprint")),
        hold=data.text("hold"),
        full_backup=data.text("full_backup"),
        backup_id=data.text("backup_id"),
        package=read_package_facts(data.part("package")),
    )


@dataclass(frozen=True)
class Plan:
    """The plan of a run. `waves` holds what this run upgrades: it is empty unless the verdict is go."""

    direction: str
    path: str
    canary: int
    wave_limit: int
    pause_after: int
    nodes: tuple[PlannedNode, ...]
    waves: tuple[tuple[str, ...], ...]
    verify_only: tuple[str, ...]
    findings: tuple[Finding, ...]
    notes: tuple[str, ...]
    verdict: str
    verdict_reason: str
    wave_sizes: tuple[str, ...] = ()
    max_failures: str = ""
    skip_refused: str = "0"
    rollback_run: tuple[str, ...] = ()
    canaries: tuple[str, ...] | None = None  # None in a plan from before 0.6.0
    release_notes: tuple[str, ...] = ()  # the notes that hold for every server between two versions
    routine_notes: tuple[str, ...] = field(default=(), compare=False)  # only for the terminal

    def to_dict(self) -> PlanRecord:
        """Write the plan for JSON."""
        return {
            "direction": self.direction,
            "path": self.path,
            "canary": self.canary,
            "canaries": list(self.canaries or ()),
            "wave_limit": self.wave_limit,
            "pause_after": self.pause_after,
            "nodes": [node.to_dict() for node in self.nodes],
            "waves": [list(wave) for wave in self.waves],
            "verify_only": list(self.verify_only),
            "findings": [finding.to_dict() for finding in self.findings],
            "notes": list(self.notes),
            "release_notes": list(self.release_notes),
            "verdict": self.verdict,
            "verdict_reason": self.verdict_reason,
            "wave_sizes": list(self.wave_sizes),
            "max_failures": self.max_failures,
            "skip_refused": self.skip_refused,
            "rollback_run": list(self.rollback_run),
            "schema": SCHEMA,
        }


def _read_saved_finding(data: Reader) -> Finding:
    finding = read_finding(data, data.text("node"), data.flag("accepted"))
    return replace(finding, has_only_text="subjects" not in data)


def read_plan(entry: Any) -> Plan:
    """Read a plan that was written by to_dict."""
    data = Reader(entry, "The saved plan")
    if data.number("schema") != SCHEMA:
        raise data.invalid("schema", f"{SCHEMA}, which this version of the collection writes")
    return Plan(
        direction=data.one_of("direction", DIRECTIONS),
        path=data.text("path"),
        canary=data.number("canary"),
        canaries=tuple(data.texts("canaries")) if "canaries" in entry else None,
        wave_limit=data.number("wave_limit"),
        pause_after=data.number("pause_after"),
        nodes=tuple(_read_planned_node(node) for node in data.parts("nodes")),
        waves=tuple(tuple(wave) for wave in data.lists_of_texts("waves")),
        verify_only=tuple(data.texts("verify_only")),
        findings=tuple(_read_saved_finding(finding) for finding in data.parts("findings")),
        notes=tuple(data.texts("notes")),
        release_notes=tuple(data.texts("release_notes")),
        verdict=data.one_of("verdict", VERDICTS),
        verdict_reason=data.text("verdict_reason"),
        **_read_rollout(data),
    )
