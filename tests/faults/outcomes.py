# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Requires that a run succeeds, with or without a change."""

from __future__ import annotations

from typing import Any

from conftest import Fleet
from runs import Run


def succeeded(run: Run) -> Run:
    assert run.code == 0, run.text
    return run


def succeed(one, *options, **variables):
    run = one.run(*options, **variables)
    assert run.code == 0, run.text
    return run


def done(one: Fleet, status: str = "done", **extra: Any) -> Run:
    run = one.run(**extra)
    assert (run.code, set(run.statuses().values())) == (0, {status}), run.text
    return run


def changes_nothing(fleet, **variables):
    before = [fleet.sh(host, "pidof influxd beam.smp") for host in fleet.hosts]
    run = fleet.run(**variables)
    assert (run.code, set(run.statuses().values())) == (0, {"nothing"}), run.text
    assert [fleet.sh(host, "pidof influxd beam.smp") for host in fleet.hosts] == before
