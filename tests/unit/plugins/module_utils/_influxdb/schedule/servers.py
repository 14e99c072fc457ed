# -*- coding: utf-8 -*-
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule import outages, tasks
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule.backfill import Policy

NOON = 1798545600
"""Tuesday, 2026-12-29T12:00:00Z"""


class Clock(object):
    def __init__(self, time):
        self.time = time

    def now(self):
        return self.time

    def sleep(self, seconds):
        self.time += seconds

    def policy(self, enabled=True, limit=100):
        return Policy(enabled, limit, self.now, self.sleep)


def ledger(tmpdir, *periods):
    """Return the ledger of a node that was down in some periods, in seconds after NOON."""
    recorded = [{"stopped": NOON + stopped, "up": up and NOON + up} for stopped, up in periods]
    tmpdir.join("swap.json").write(json.dumps({"outages": recorded}))
    return outages.Ledger(str(tmpdir))


class Script(object):
    def __init__(self, sends=False):
        self.sends = sends

    def dry_run(self):
        return self


def task(name, script=None, **record):
    """Times are seconds after NOON."""
    for key in ("createdAt", "updatedAt", "latestSuccess", "latestFailure"):
        if key in record:
            record[key] = tasks.rfc3339(NOON + record[key])
    created = tasks.Task(name, dict({"name": name, "orgID": "org", "every": "10s", "flux": name}, **record))
    created.script = script or Script()
    return created


class Server(object):
    """Runs its tasks as InfluxDB 2 does: on time, except those whose scheduled time has passed at a start."""

    def __init__(self, clock, periods, *own):
        self.clock, self.periods, self.own = clock, periods, own
        self.runs = {each.id: [] for each in own}
        self.started, self.failing, self.unreadable, self.errors = [], set(), set(), {}

    def tasks(self):
        return list(self.own)

    def organizations(self):
        return {
            "org": tasks.Organization({"org"}, {"raw": "id of raw", "out": "id of out"}),
            "other": tasks.Organization({"other"}, {"raw": "other raw", "out": "other out"}),
        }

    def runs_tasks(self):
        return True

    def unfinished(self):
        return set()

    def script(self, each):
        if "script" in self.unreadable:
            raise FleetError("no script")
        return each.script

    def dry_run_errors(self, candidates):
        return {each.task.name: self.errors.get(each.moment - NOON, "") for each in candidates}

    def failed_to_write(self, _task, _run):
        return "write" in self.failing

    def _scheduled(self, each):
        for moment in each.timetable().between(NOON - 600, int(self.clock.time - each.offset())):
            start = moment + each.offset()
            if not any(NOON + stopped < start and moment <= NOON + up for stopped, up in self.periods):
                yield tasks.Run("own", moment, start, start + 0.1, moment - NOON not in self.failing, False)

    def history(self, organization, since, _until):
        if organization in self.unreadable:
            raise FleetError("no history")
        if "empty history" in self.unreadable:
            return self.runs
        runs = {
            each.id: sorted(list(self._scheduled(each)) + self.runs[each.id], key=lambda run: run.started)
            for each in self.own
        }
        return {key: [run for run in runs[key] if run.finished >= since] for key in runs}

    def start_run(self, each, scheduled):
        self.started.append((each.id, scheduled - NOON))
        now, run_id = self.clock.time, str(len(self.started))
        self.runs[each.id].append(tasks.Run(run_id, scheduled, now, now + 0.1, each.id not in self.failing, True))
        return run_id
