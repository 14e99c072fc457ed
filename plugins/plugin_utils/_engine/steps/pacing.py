# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps that apply the rollout policy. They run once for the whole fleet, and store their facts on localhost.

A wave is decided twice: before its soak time and any staging, and again after the health checks that follow them.
"""

from __future__ import annotations

import time

from ..._ansible import console
from ..._node.fleet import Fleet
from ..._plan.verdict import names
from .. import waves
from ..rollout import Rollout, State, States, not_started, starting
from .report import report_progress
from .rounds import batches_of

NAMES_SHOWN = 10


def queue(fleet: Fleet) -> None:
    """Queue the nodes to change after staging, and note which nodes must be unlocked at the end."""
    run = fleet.run
    run.locked = waves.locked(run.planned, fleet.host.hostvars)
    run.queue = []
    run.batch_sizes = []
    run.attendance = {}
    if not run.planned:
        return
    rollout = Rollout.of(run.plan)
    states = _states(fleet)
    if rollout.stop_reason(states):
        return

    run.queue = rollout.queue
    run.batch_sizes = waves.batch_sizes(run.plan)
    attendance = rollout.attendance(absent={name for name in states if states[name] == State.NOT_READY})
    first_wave = min((min(attended) for attended in attendance.values()), default=1)
    for name, attended in attendance.items():
        staging_wave = fleet.host.hostvars[name].get("fleet_staging_wave", 0)
        if staging_wave >= first_wave:  # otherwise it is staged already, or left out with its cluster
            attended.add(staging_wave)
    run.attendance = {name: sorted(attended) for name, attended in attendance.items()}


def open_wave(fleet: Fleet) -> None:
    """Decide whether a wave is worth its soak time and its staging."""
    run = fleet.run
    settings = run.settings
    run.wave_timing = {"soak": 0, "late": False}
    run.staging = []
    if not settings["soak_time"] and not settings["deadline"]:
        return

    rollout = Rollout.of(run.plan)
    states = _states(fleet)
    has_started = rollout.has_started(states)
    soak = settings["soak_time"] if has_started else 0
    is_late = run.is_past_deadline(time.time() + soak)
    candidates = starting(rollout.decide(fleet.wave, states, is_late))
    run.wave_timing = {"soak": soak if candidates else 0, "late": is_late}
    clusters = {rollout.cluster_of[name] for name in candidates}
    run.staging = [name for name in rollout.queue if rollout.cluster_of[name] in clusters]
    if candidates and soak:
        console.show(f"Soak time before wave {fleet.wave} (fleet_soak_time)")
    if candidates and has_started:
        report_progress(fleet, under_way=[])


def start_wave(fleet: Fleet) -> None:
    """Decide which nodes of a wave start, and announce them."""
    run = fleet.run
    rollout = Rollout.of(run.plan)
    states = _states(fleet)
    is_late = run.wave_timing["late"]
    if rollout.has_started(states):  # otherwise a slow staging could use up every run
        is_late = is_late or run.is_past_deadline(time.time())
    decisions = rollout.decide(fleet.wave, states, is_late)
    for name in starting(decisions):
        if not fleet.host.hostvars[name].get("fleet_ready"):  # it would replace a canary that has just been refused
            decisions[name] = not_started("later", "it was not staged for this wave")
    run.decisions = decisions
    run.batches = batches_of(fleet, starting(decisions), rollout.cluster_of)
    if nodes := starting(run.decisions):
        report_progress(fleet, under_way=nodes)
        console.show(f"Wave {fleet.wave} of {len(rollout.waves)}: {names(nodes, NAMES_SHOWN)}")


def _states(fleet: Fleet) -> States:
    return {name: waves.state_of(fleet.host.hostvars[name]) for name in fleet.run.planned}
