# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The variables that the engine and the products share.

meta/argument_specs.yml of the role fleet describes the settings. A fact is set only by assignment, as in
fleet.findings += [finding]: a change in place, such as append(), does not reach later tasks.
"""

from __future__ import annotations

import random
from collections import ChainMap
from collections.abc import Iterable, Mapping
from datetime import datetime
from functools import cached_property

from ...module_utils._errors import FleetError
from ...module_utils._evidence import DATA_HIDDEN
from ...module_utils._host import restart_record
from ...module_utils._product_names import product_of
from ...module_utils._runtime.layout import Layout
from .._inputs.accept import ids_for, read_entries
from .._inputs.backup import backup_directory, backup_host, backup_name, restore_keep
from .._inputs.values import version_text
from .._records import Facts, Finding, Result
from .._records.change import (
    Backup,
    ConfigChanges,
    Copies,
    EarlierRollback,
    EarlierUpgrade,
    Handback,
    HealthOptions,
    JournalEntry,
    LatestUpgrade,
    Outage,
    Outcome,
    Restart,
    ScheduledWork,
    Service,
    SnapshotPlan,
    Swap,
    Verification,
)
from .._records.container import Container
from .._records.full_backup import BackupSurvey, FinishedBackup
from .._records.node import LiveProcess, LockResult, NodeState, NodeSummary, Recovery, Slurped, StateInfo, Usage
from .._records.packages import (
    DisplacedPackage,
    InstallInfo,
    NodePackages,
    PackageInfo,
    PackagesRead,
    RollbackPackage,
    StagedPackage,
    SwapPackage,
)
from .._records.plan import PlanEntry, PlanFinding, Planning, PlanRecord
from .._records.run import BatchInfo, CheckedPeer, HostSettings, Peer, RunInfo, RunSettings, RunStart, WaveTiming
from .._steps.modules import NODE_COPIES, NODE_RECORD
from .._steps.scope import Fact, LargeFact, Scope, Setting, flag, optional_flag, raw, text
from .._versions import is_ahead

STATE_DIR = "/var/lib/dbfleet"
CLIENTS_PERIOD = 604800
SAME_HARM_AS_HIDDEN_DATA = ("data-missing", "answers-differ")
"""The ids under which the verification reports that the server no longer serves its data."""


def new_run_id(now: datetime) -> str:
    """Return an id that sorts by the start of its run."""
    return f"{now:%Y%m%dT%H%M%SZ}-{random.SystemRandom().randrange(99999)}"


class Run(Scope):
    """The state of the whole run. It is stored on localhost, whether or not localhost is in the play."""

    prefix = "fleet_"
    undefined = "The start of the run was skipped. Run the whole playbook, without --start-at-task"

    info = Fact[RunInfo](name="fleet_run")
    start = LargeFact[RunStart]()
    settings = Fact[RunSettings]()
    selected_hosts = Fact[list[str]]()
    packages_read = Fact[PackagesRead]()
    saved_blockers = Fact("")  # see _engine/steps/review.py
    input_error = Fact[str]()
    planning = LargeFact[Planning]()
    planned = LargeFact[list[str]]()  # the nodes to change, to verify or to unlock
    postponed = LargeFact[list[str]]([])  # those that are left to a later run, and could undo an earlier upgrade
    backed_up = LargeFact[list[str]]([])  # the nodes that get a full backup
    reused_backups = LargeFact[dict[str, FinishedBackup]]({})  # of those that rely on an earlier one
    backup_obstacle = Fact("")  # why no node will change, so that none needs its backup
    resumes_first = Fact(False)  # interrupted nodes go before the staging of other clusters
    queue = Fact[list[str]]()
    locked = Fact[list[str]]()
    attendance = Fact[dict[str, list[int]]]()  # the waves in which each node is staged, changed or checked
    watched = Fact[list[str]]([])  # the nodes of earlier runs whose health is checked
    soak_start = Fact(0.0)  # when the latest upgrade of an earlier run ended
    blamed = Fact[list[str]]()  # the hosts that fail the playbook

    # Of the current wave:
    wave_timing = Fact[WaveTiming]()
    staging = Fact[list[str]]()  # the nodes that must be staged by its start
    decisions = LargeFact[dict[str, Outcome]]()  # see _engine/rollout.py
    batches = Fact[dict[str, BatchInfo]]()  # of the nodes that start

    @property
    def variables(self) -> Facts:
        return ChainMap(self.host.facts, self.host.hostvars["localhost"])  # type: ignore[arg-type]

    @property
    def id(self) -> str:
        return self.info["id"]

    @property
    def plan(self) -> PlanRecord:
        return self.planning["plan"]

    def is_past_deadline(self, moment: float) -> bool:
        deadline = self.settings["deadline"]
        return bool(deadline) and moment > deadline


class Fleet(Scope):
    """One node in a run."""

    prefix = "fleet_"

    path = Setting(text)
    requested_version = Setting(version_text, "fleet_target_version")
    rollback_package = Setting(raw)
    status_strict = Setting(flag)
    cluster = Setting(text)
    rank = Setting(int)
    accept_entries = Setting(read_entries, "fleet_accept", [])
    rollback = Setting(text)
    state_dir = Setting(text, default=STATE_DIR)  # a rebalance loads no defaults of the role fleet
    full_backup_dir = Setting(backup_directory, "fleet_backup_dir", "")
    full_backup_name = Setting(backup_name, "fleet_backup_name", "")
    full_backup_host = Setting(backup_host, "fleet_backup_host", "")
    keep = Setting(restore_keep, "fleet_restore_keep", "")
    is_drill = Setting(optional_flag, "fleet_restore_drill", None)
    cache_dir = Setting(text)
    report_dir = Setting(text)
    verify_level = Setting(text)
    workers = Setting(int)
    bandwidth = Setting(float)
    swap_timeout = Setting(int)
    reconnect_timeout = Setting(int)
    clients_period = Setting(int, default=CLIENTS_PERIOD)  # a cleanup loads no defaults of the role fleet
    clients_read_time = Setting(int)
    break_lock = Setting(flag)
    hold = Setting(flag)
    container = Setting(text)
    container_variables = Setting(raw)

    # Set by the engine:
    request = Fact[HostSettings]({})
    reviewed = Fact[dict[str, list[PlanFinding]]]({})  # the node's blockers in the saved plan, by id
    withheld = Fact[list[str]]([])  # the ids that the saved plan does not let fleet_accept accept on this node
    acceptable = Fact[list[str]]([])  # the ids with which fleet_accept would excuse a failed step
    settings_error = Fact("")  # why they could not be collected
    role = Fact("")
    machine = Fact("")
    runtime = Fact[Container]({})  # {} for a server on the host
    unreachable = Fact("")
    packages = Fact[NodePackages]({"new": {}, "old": {}})
    peers = Fact[list[Peer]]([])  # the cluster's members outside this run
    checked_peers = Fact[list[CheckedPeer]]([])
    unreadable_peers = Fact[list[Peer]]([])  # those that cannot be checked, because of their variables
    hook_files = Fact[dict[str, str]]({})  # the hooks around a change, by name
    preflight_tasks = Fact("")  # the file of the preflight hook
    hook_findings = Fact[object]([])  # set by that hook
    hooks_pending = Fact(False)
    hooks_failed = Fact[list[str]]([])
    cleanup_record = Fact[Slurped]({})
    state_info = Fact[StateInfo]({})
    plan_node = Fact[PlanEntry]({})  # describes the upgrade also during its rollback
    lock = Fact[LockResult]({})
    journal_size = Fact[int | None](None)  # before the node was inspected
    lock_lost = Fact("")  # how; the run then leaves the node alone
    failed_phase = Fact("")  # of an earlier run's attempt with the same package
    earlier_upgrade = Fact[EarlierUpgrade]({})
    earlier_rollback = Fact[EarlierRollback]({})
    earlier_runs = Fact[list[str]]([])  # the ids of those that worked on the same upgrade
    latest_upgrade = Fact[LatestUpgrade]({})  # only in a rollback that names neither a run nor a version
    is_rolled_back = Fact(False)  # it already runs the version to which this rollback returns
    downgrade_path = Fact("")  # the key of downgrade.SUPPORTED, if its product and installation allow a downgrade
    downgrade_package = Fact[PackageInfo]({})  # fleet_rollback_package or its error, with fleet_rollback_version
    is_downgrade = Fact(False)  # its last change is an upgrade from outside, which this run undoes with that package
    downgrade_errors = Fact[list[Finding]]([])  # why it cannot have the downgrade that it needs
    is_interrupted = Fact(False)  # an earlier run has begun its upgrade
    is_bystander = Fact(False)  # no run of fleet_rollback_run has changed the node
    staging_wave = Fact(0)  # set while staging is put off until that wave
    is_watched = Fact(False)  # its health was checked after its change
    ready = Fact(False)
    entered = Fact(False)
    batch = Setting[BatchInfo](raw, "__fleet_batch", {})  # a loop variable
    replay_dir = Fact("")  # on the controller, if the node's batch has other clusters
    finished_phases = Fact[list[str]]([])  # those that a replay leaves out
    phase_entered = Fact("")
    unwritten_start = Fact[JournalEntry]({})  # its journal entry, until the phase's first step has queued it
    serving = Fact("")  # the version that a rollback leaves
    upgrade_fingerprint = Fact[Verification]({})
    failure = Fact[Outcome]({})
    outcome = Fact[Outcome]({})
    hold_state = Fact("")  # held or due before the run, if fleet_hold applies
    handback = Fact[Handback]({})  # the report's section; hooks read it

    # Set by detect and preflight:
    node = Fact[NodeSummary]({})
    live_process = Fact[LiveProcess]({})
    state = Fact[NodeState]({})
    recovery = Fact[Recovery]({})
    unprotected_conffiles = Fact[Mapping[str, list[str]]]({})
    phases = Fact(["backup", "upgrade", "verify"])  # the entry points of a change
    findings = Fact[list[Finding]]([])
    config = Fact[ConfigChanges]({})  # the report's section
    installation = Fact[InstallInfo]({})
    displaced = Fact[list[DisplacedPackage]]([])
    one_way_findings = Fact[list[Finding]]([])  # these ask for a full backup, on which their remedy depends
    backup_survey = Fact[BackupSurvey]({})

    restart = Fact[Restart]({})
    runs_stop_hook = Fact(False)  # the hook while_stopped is due

    # Set by stage:
    backup_progress = Fact("")  # of the full backup: due, copied or finished
    full_backup_suffix = Fact("")  # of its name, if the run backs up several servers of a host
    full_backup = Fact[FinishedBackup]({})  # it counts only once it is finished
    new_package = Fact[StagedPackage]({})
    old_package = Fact[StagedPackage]({})
    newer_package = Fact[SwapPackage | None](None)  # the one that a downgrade replaces
    displaced_packages = Fact[list[SwapPackage]]([])
    installer = Fact("")
    rollback_staged = Fact[RollbackPackage]({})
    staged_detail = Fact("")
    findings_in_plan = Fact(0)  # how many of the findings precede staging

    # Set by the phases and the rollback:
    expects_restart = Fact(False)  # the end of live_process is no longer reported
    phase_detail = Fact("")
    steps = Fact[list[str]]([])  # those reached in a change of the whole cluster
    copies = Fact[Copies]({})
    backup = Fact[Backup]({})
    swap = Fact[Swap]({})  # set as soon as the node may have changed: without it, no rollback is tried
    health_options = Fact[HealthOptions]({})  # without them, the node is not checked again
    outage = Fact[Outage]({})
    fingerprint = Fact[Verification]({})
    usage = Fact[Usage]({})  # how clients used the server at preflight
    service = Fact[Service]({})  # its objection fails the node
    scheduled_work = Fact[ScheduledWork]({})
    waiting = Fact("")  # what the operator must do; the run ends successfully
    safe_state = Fact("")  # why a failure needs no rollback
    untouched = Fact(False)  # the rollback had nothing to undo
    out_of_service = Fact(False)  # the rollback failed and left the node without traffic

    @cached_property
    def run(self) -> Run:
        return Run(self.host)

    @property
    def direction(self) -> str:
        """The kind of run: upgrade, restart, rollback, recover, status, backup or restore."""
        run_info: RunInfo | None = self.run.variables.get("fleet_run")
        if not run_info:  # a user's playbook may call a role's detect without starting a run
            return "upgrade"
        return run_info["direction"]

    @property
    def is_forward(self) -> bool:
        """Whether the run is a rollout, which may be refused or held. A rollback or a recovery may be urgent."""
        return self.direction in ("upgrade", "restart")

    @property
    def is_dry_run(self) -> bool:
        return self.host.check_mode or flag(self.run.settings["plan_only"])

    @property
    def product(self) -> str:
        """Which of the host's servers the run works on, or "" until that is known."""
        return product_of(self.role)

    @property
    def target_version(self) -> str:
        """The requested version, or the later one that detection has found. _plan/ahead.py decides on such a node."""
        installed = self.node.get("version") or ""
        if self.direction == "restart":
            return installed
        if is_ahead(installed, self.requested_version) and not self.recovery.get("unfinished"):
            return installed
        return self.requested_version

    @property
    def accept(self) -> list[str]:
        """The ids of the blockers that are accepted on this node."""
        accepted = [id_ for id_ in ids_for(self.accept_entries, [self.host.name]) if id_ not in self.withheld]
        if DATA_HIDDEN in accepted and self.restart.get("hides_data"):
            accepted += SAME_HARM_AS_HIDDEN_DATA
        return accepted

    @property
    def wave(self) -> int:
        """The wave that is under way. In a play with the serial keyword, that is the node's own."""
        wave = self.variables.get("fleet_wave") or self.plan_node["wave"]
        if wave is None:
            raise FleetError(f"{self.host.name} is in no wave of the plan")
        return int(wave)

    @property
    def binary(self) -> str | None:
        """The server's path in an archive install."""
        return self.node.get("binary") or None

    @property
    def image(self) -> str | None:
        """The target image, if fleet_package names one."""
        return self.packages["new"].get("image")

    @property
    def layout(self) -> Layout:
        """Translates the server's paths to the host's."""
        return Layout.of(dict(self.runtime.get("selection", {})))

    def outer_port(self, port: int) -> int:
        """Return the port at which the controller reaches one of the server's."""
        if self.runtime.get("address"):  # the container is reached at its own address
            return port
        published_ports = self.runtime.get("ports", {})
        return int(published_ports.get(str(port), port))

    @property
    def stage_dir(self) -> str:
        return f"{self.state_dir}/stage"

    @property
    def backup_dir(self) -> str:
        """The backup directory of the planned change."""
        return self.backup_dir_of(self.plan_node["backup_id"])

    @property
    def client_options(self) -> Result:
        """The option clients of node_service."""
        if self.clients_period < 1:
            raise FleetError("fleet_clients_period must be at least 1 second")
        if self.clients_read_time < 1:
            raise FleetError("fleet_clients_read_time must be at least 1 second")
        options: Result = {"period": self.clients_period, "read_time": self.clients_read_time, "earlier": None}
        if self.usage:
            # Only the counters are passed on, because the node reads its log again.
            counters = [use for use in self.usage.get("uses", ()) if "volume" in use]
            earlier: Usage = {**self.usage, "uses": counters, "before_upgrade": {}}
            options["earlier"] = earlier
        if self.direction == "rollback":
            if upgrade := self.recovery.get("last"):
                options["upgrade_dir"] = self.backup_dir_of(upgrade["id"])
        return options

    def backup_dir_of(self, change: str) -> str:
        if restart_record.is_restart(change):
            return restart_record.directory(self.state_dir, change)
        return f"{self.state_dir}/backup/{change}"

    def back_up_files(self, paths: Iterable[str], attempt: str | None) -> None:
        """Copy files into the backup. Without an attempt, the copies of an interrupted change are kept."""
        self.back_up_files_later(paths, attempt)
        self.host.flush()

    def back_up_files_later(self, paths: Iterable[str], attempt: str | None) -> None:
        """The same, together with the step's next call."""

        def keep(copies: Copies) -> None:
            self.copies = copies

        self.host.call_later(NODE_COPIES, keep, paths=list(paths), dest=f"{self.backup_dir}/files", attempt=attempt)

    def record_backup(
        self, kind: str, dump_bytes: int = 0, dump_files: int = 0, snapshot: SnapshotPlan | None = None
    ) -> None:
        """Describe the backup for the report: the copied files, and any dump that the product's own tool wrote."""
        backup: Backup = {
            "kind": kind,
            "path": self.backup_dir,
            "bytes": self.copies["bytes"] + dump_bytes,
            "files": len(self.copies["files"]) + dump_files,
            "verified": True,
        }
        if snapshot is not None:
            backup["snapshot"] = snapshot
        self.backup = backup

    def record_open(self, role: str, details: Facts) -> None:
        """Record on the node what a role needs to return it to service. Empty details end that.

        Call this before the step that takes the node out of service.
        """
        self.host.call(NODE_RECORD, state_dir=self.state_dir, open={role: details})

    def has_finding(self, id_: str) -> bool:
        return any(finding["id"] == id_ for finding in self.findings)

    def is_at_target(self, version: str) -> bool:
        """Return whether a node that runs a version has nothing to upgrade, not even the package's revision."""
        if self.direction == "restart":
            return not self.node.get("restart_reasons")
        return version == self.target_version and "revision" not in self.node


class ProductScope(Scope):
    """The base of a product's settings and facts, which its steps receive."""

    @cached_property
    def fleet(self) -> Fleet:
        return Fleet(self.host)
