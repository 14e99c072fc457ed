# -*- coding: utf-8 -*-
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule import hardening, health, tasks
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.v2 import store
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service import rule
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils import evidence
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.schedule.servers import (
    NOON,
    Clock,
    Script,
    Server,
    task,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.v2 import stores

NAME = 'task "a" (a)'
STARTED = 13
FAILED = {"lastRunStatus": "failed", "lastRunError": "broken"}
SENDS = Script(sends=True)


def compared(after, before=None, script=None, now=25, needs_points=False, **state):
    """Return "same", "differs" or "unchecked" for a task that had succeeded for the time 0. state: of the server afterwards."""
    clock = Clock(NOON + 5)
    old = Server(clock, [], task("a", script, **dict({"latestSuccess": 0}, **(before or {}))))
    old.errors = {0: "no record"} if needs_points else {}
    baseline = health.TaskHealth(old, 0, old.dry_run_errors, clock.now).before(with_dry_runs=True)
    clock.time = NOON + now
    new = Server(clock, [(8, STARTED)], task("a", script, **dict({"latestSuccess": 0}, **after)))
    vars(new).update(state)
    observed = health.TaskHealth(new, NOON + STARTED, new.dry_run_errors, clock.now).after(baseline)
    if rule.differences(baseline, observed):
        return "differs"
    return "unchecked" if observed["unchecked"] else "same"


def resumed(succeeded):
    """Return the runs of a catch-up for the time 10."""
    return {"a": [tasks.Run("id", NOON + 10, NOON + 24, NOON + 25, succeeded, True)]}


@pytest.mark.parametrize(
    "expected,after,options",
    [
        ("same", {"latestSuccess": 20}, {"script": SENDS}),
        ("same", {}, {}),
        ("differs", {}, {"errors": {0: "no longer valid"}}),
        ("unchecked", {}, {"script": SENDS}),
        ("unchecked", {}, {"unreadable": {"script"}}),
        ("unchecked", {"flux": "edited"}, {"errors": {0: "a typing mistake"}}),
        ("differs", dict(FAILED, latestFailure=20), {"script": SENDS, "failing": {20}}),
        ("differs", dict(FAILED, latestFailure=20), {"unreadable": {"org"}}),
        ("differs", dict(FAILED, latestFailure=200), {"failing": {200}, "now": 205}),
        # Writers may not have resent yet.
        ("unchecked", dict(FAILED, latestFailure=20), {"failing": {20}}),
        ("unchecked", dict(FAILED, latestFailure=20), {"script": SENDS, "failing": {20}, "needs_points": True}),
        # A run that is resumed has a time before the start, for which writers that do not resend have left no points.
        ("same", {"latestSuccess": 10}, {"script": SENDS, "runs": resumed(True)}),
        ("unchecked", dict(FAILED, latestFailure=10), {"runs": resumed(False), "needs_points": True}),
        ("differs", dict(FAILED, latestFailure=10), {"script": SENDS, "runs": resumed(False)}),
        ("differs", dict(FAILED, latestFailure=20), {"failing": {20, "write"}}),
        # The stop has cancelled the run, or it ran on the version that was rolled back.
        ("same", dict(FAILED, latestFailure=0), {"now": 15}),
        ("same", dict(FAILED, latestFailure=0), {"now": 15, "unreadable": {"empty history"}}),
        (
            "unchecked",
            dict(FAILED, latestFailure=20),
            {"script": SENDS, "failing": {20}, "before": {"latestFailure": -60}},
        ),
        ("same", dict(FAILED, latestFailure=20), {"failing": {20}, "before": FAILED}),
    ],
)
def test_only_evidence_from_the_running_version_counts(expected, after, options):
    assert compared(after, **options) == expected


def test_a_baseline_of_an_earlier_release_leaves_the_tasks_unchecked():
    observed = health.TaskHealth(Server(Clock(NOON), [], task("a")), 0, None).after({"settings": {}})
    assert "jobs" not in observed and len(observed["unchecked"]) == 1


@pytest.mark.parametrize(
    "record,baseline,is_named",
    [
        (dict(FAILED, latestSuccess="2026-12-29T11:00:00Z"), rule.RUNS, True),
        (dict(FAILED, latestSuccess="2026-12-29T11:00:00Z"), "fails: broken", False),
        (dict(FAILED, latestSuccess="2026-12-29T13:00:00Z"), "fails: broken", True),
        (dict(FAILED, latestSuccess="2026-12-29T11:00:00Z", status="inactive"), rule.RUNS, False),
        (FAILED, rule.RUNS, False),
        # The stop may have canceled the first of these runs.
        (dict(FAILED, latestSuccess="2026-12-29T11:00:00Z", latestFailure="2026-12-29T12:00:00Z"), rule.RUNS, False),
        (dict(FAILED, latestSuccess="2026-12-29T11:00:00Z", latestFailure="2026-12-29T12:00:20Z"), rule.RUNS, True),
    ],
)
def test_status_names_a_task_that_has_stopped_working(tmpdir, record, baseline, is_named):
    metadata = stores.real(stores.NEW, tmpdir / "bolt")
    stores.change(metadata, store.TASKS, stores.TASK, **record)
    metadata.write(metadata.path, stores.OWNER)
    name = 'task "hourly" ({0})'.format(stores.TASK)
    outages = [{"stopped": NOON + 8, "up": NOON + STARTED}]
    named = health.failing(metadata.path, {"jobs": {name: baseline}, "time": NOON}, outages)
    assert named == [name + ": broken"] * is_named


class Responding(tasks.TaskServer):
    def __init__(self, status, body):  # pylint: disable=super-init-not-called
        self._send = lambda *_arguments: (status, body)


@pytest.mark.parametrize(
    "response", [(404, b""), (502, evidence.garbled(b"")), (200, evidence.garbled(b"")), (200, b"{}"), (401, b"{}")]
)
@pytest.mark.parametrize(
    "request_",
    [
        lambda server: server.history("org", NOON, NOON),
        lambda server: server.script(task("a")),
        lambda server: server.start_run(task("a"), NOON),
    ],
)
def test_a_response_without_meaning_is_an_error(request_, response):
    with pytest.raises(FleetError):
        request_(Responding(*response))


def test_an_error_does_not_show_the_secret_part_of_a_url():
    assert (
        tasks.short_error('Post "https://hooks.example/T0/hush?key=hush": refused\nagain')
        == 'Post "https://hooks.example refused again'
    )


@pytest.mark.parametrize(
    "flux,is_refused",
    [
        ('http.post(url: "https://user:pw@mesh.example:8443/hook")', True),
        ('url = "http://[2001:db8::1]/"', True),
        ('url = "http://100.128.0.1/"', False),
        ('  // was "http://100.64.0.1/"', False),
    ],
)
def test_hardening_refuses_further_ranges(flux, is_refused):
    addresses = {"mesh.example": ["100.127.0.9"]}
    assert bool(hardening.refusal(flux, lambda host: addresses.get(host, [host]))) == is_refused
