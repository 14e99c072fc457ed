# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps that apply the rollout policy. They run once for the whole fleet, and store their facts on localhost.

A wave is decided twice: before its soak time and any staging, and again after the health checks that follow them.
"""

from __future__ import annotations

import math
import time

from ..._ansible import console
from ..._ansible.heartbeat import WORKER
from ..._node.fleet import Fleet
from ..._plan.verdict import names
from ..._records import Facts
from ..._records.change import EarlierUpgrade
from .. import waves
from ..continuation import Continuation
from ..rollout import Rollout, State, States, not_started, starting
from .report import report_progress
from .rounds import batches_of

NAMES_SHOWN = 10
LONGEST_PAUSE = 60
"""Each pause prints a line, because CI systems end a job that stays silent."""


def queue(fleet: Fleet) -> None:
    """Queue the nodes to change after staging, and note which nodes must be unlocked at the end."""
    run = fleet.run
    run.locked = waves.locked(run.planned, fleet.host.hostvars)
    run.queue = []
    run.attendance = {}
    run.watched = _rolled_back(fleet)
    if not run.planned:
        return
    rollout = Rollout.of(run.plan)
    states = _states(fleet)
    if rollout.stop_reason(states):
        return

    run.queue = rollout.queue
    attendance = rollout.attendance(absent={name for name in states if states[name] == State.NOT_READY})
    first_wave = min((min(attended) for attended in attendance.values()), default=1)
    for name in set(run.backed_up).intersection(rollout.postponed):
        attendance[name] = set()
    for name, attended in attendance.items():
        staging_wave = fleet.host.hostvars[name].get("fleet_staging_wave", 0)
        if staging_wave >= first_wave:  # otherwise it is staged already, or left out with its cluster
            attended.add(staging_wave)

    upgrades = {name: _earlier_upgrade(fleet.host.hostvars[name]) for name in run.plan["verify_only"]}
    continuation = Continuation.of(run.plan, upgrades)
    run.soak_start = continuation.soak_start
    watched = continuation.attendance(first_wave)
    run.watched += list(watched)
    attendance.update(watched)
    run.attendance = {name: sorted(attended) for name, attended in attendance.items()}


def _rolled_back(fleet: Fleet) -> list[str]:
    """Return the nodes that an earlier run has rolled back. Their health decides the exit code of a retry too."""
    if fleet.direction != "rollback" or fleet.run.planning["verdict"] == "refused" or fleet.is_dry_run:
        return []
    hostvars = fleet.host.hostvars
    return [name for name in fleet.run.plan["verify_only"] if hostvars[name].get("fleet_earlier_rollback")]


def _earlier_upgrade(facts: Facts) -> EarlierUpgrade:
    """Return a node's earlier upgrade, or {}. If its run did not end, the node may be back in service only now."""
    upgrade: EarlierUpgrade = facts.get("fleet_earlier_upgrade") or {}
    if not upgrade:
        return {}
    was_left = facts["fleet_recovery"].get("locked") or facts.get("fleet_hooks_pending")
    if was_left or facts["fleet_outcome"].get("status") == "done":
        return {**upgrade, "ended": time.time()}
    return upgrade


def open_wave(fleet: Fleet) -> None:
    """Decide whether a wave is worth its soak time and its staging."""
    run = fleet.run
    settings = run.settings
    run.wave_timing = {"soak": 0, "late": False, "soaking": False}
    run.staging = []
    if not settings["soak_time"] and not settings["deadline"] and not run.resumes_first:
        return

    rollout = Rollout.of(run.plan)
    states = _states(fleet)
    has_started = rollout.has_started(states)
    now = time.time()
    soak = _soak_due(fleet, has_started, now)
    is_late = run.is_past_deadline(now + soak)
    is_soaking = is_late and not run.is_past_deadline(now)
    candidates = starting(rollout.decide(fleet.wave, states, is_late))
    run.wave_timing = {"soak": soak if candidates else 0, "late": is_late, "soaking": is_soaking}
    clusters = {rollout.cluster_of[name] for name in candidates}
    if _is_urgent(fleet):  # other canaries are left to the next run
        clusters -= {rollout.cluster_of[name] for name in run.backed_up}
    run.staging = [name for name in rollout.staging_waves() if rollout.cluster_of[name] in clusters]
    if candidates and soak:
        console.show(f"Soak time before wave {fleet.wave} (fleet_soak_time)")
    if candidates and (has_started or soak):
        report_progress(fleet, under_way=[])


def _interrupted(fleet: Fleet) -> list[str]:
    """Return the wave's nodes whose upgrade an earlier run has begun. They may be out of service."""
    nodes = fleet.run.plan["waves"][fleet.wave - 1]
    return [name for name in nodes if fleet.host.hostvars[name].get("fleet_is_interrupted")]


def _is_urgent(fleet: Fleet) -> bool:
    """Return whether the wave has an interrupted node that cannot wait for a full backup."""
    return bool(set(_interrupted(fleet)).difference(fleet.run.backed_up))


def _soak_due(fleet: Fleet, has_started: bool, now: float) -> int:
    """Return the seconds to wait before a wave. A run's first wave waits for what remains after earlier runs."""
    run = fleet.run
    soak_time = run.settings["soak_time"]
    if _interrupted(fleet):
        return 0
    if has_started:
        return soak_time
    elapsed = max(0, now - run.soak_start)
    return max(0, math.ceil(soak_time - elapsed))


def wait_for_soak(fleet: Fleet) -> None:
    """Wait for the wave's soak time, unless the operator continues early."""
    for seconds_left in range(fleet.run.wave_timing["soak"], 0, -LONGEST_PAUSE):
        seconds = min(seconds_left, LONGEST_PAUSE)
        WORKER.reset(announced=seconds)
        started = time.monotonic()
        pause = fleet.host.call("ansible.builtin.pause", seconds=seconds)
        # A pause does not say that it was cut short. If only one clock shows that, the time of day was changed.
        if max(pause["delta"], time.monotonic() - started) < seconds - 1:
            return


def start_wave(fleet: Fleet) -> None:
    """Decide which nodes of a wave start, and announce them."""
    run = fleet.run
    rollout = Rollout.of(run.plan)
    states = _states(fleet)
    is_late = run.wave_timing["late"]
    # Staging must not use up every run, so a first wave may start late. But a full backup can outlast the whole window.
    has_backups = not set(run.backed_up).isdisjoint(rollout.waves[fleet.wave - 1])
    if rollout.has_started(states) or (has_backups and not _is_urgent(fleet)):
        is_late = is_late or run.is_past_deadline(time.time())
    decisions = rollout.decide(fleet.wave, states, is_late, run.wave_timing["soaking"])
    for name in starting(decisions):
        if not fleet.host.hostvars[name].get("fleet_ready"):  # it would replace a canary that has just been refused
            decisions[name] = not_started("later", "it was not staged for this wave")
    run.decisions = decisions
    run.batches = batches_of(fleet, starting(decisions), rollout.cluster_of)
    if nodes := starting(run.decisions):
        report_progress(fleet, under_way=nodes)
        console.show(f"Wave {fleet.wave} of {len(rollout.waves)}: {names(nodes, NAMES_SHOWN)}")


def _states(fleet: Fleet) -> States:
    hostvars = fleet.host.hostvars
    # Unless it is also planned, a watched node gets an outcome only if it fails a check.
    concluded = [name for name in fleet.run.watched if hostvars[name].get("fleet_outcome")]
    return {name: waves.state_of(hostvars[name]) for name in (*fleet.run.planned, *concluded)}
