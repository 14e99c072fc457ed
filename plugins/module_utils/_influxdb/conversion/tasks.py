# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Creates the verified tasks on a converted server, so that they continue where the continuous queries have stopped.

The missed runs are backfilled first (missed_runs.py), because a task that reads another's output must find it complete.
Then the tasks are created, and the runs that became due in between follow. Every step can be repeated after a kill: a
task whose name exists is not created again. A continuous query that was created or changed after the trial gets none.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ... import _annotations as t  # noqa: F401
from ..._host.paths import os_path
from ..formats import meta_file
from ..schedule import catch_up
from ..schedule.backfill import SCHEDULER_LAG
from ..schedule.losses import Losses
from ..schedule.outages import BACKOFF_LIMIT, Account, Ledger, Outage
from ..schedule.replacements import UNFORESEEN, Replacements
from ..schedule.tasks import Task, TaskServer
from ..v2 import store
from . import conversion, query_sources
from .missed_runs import MissedRuns, Replay, first_open_run

ARGUMENTS = {name: spec for name, spec in catch_up.ARGUMENTS.items() if name not in ("conversion", "has_stopped")}
ARGUMENTS["backup_dir"] = {"type": "path", "required": True}
ROUNDS = 3
"""How often the backfill tries to reach the present before the tasks are created."""


def create_tasks(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    """Return the result of influxdb2_tasks."""
    backup_dir = os_path(params["backup_dir"])
    if conversion.read_record(backup_dir).get("phase") != conversion.CONVERTED:
        return dict(Account().sentences(), changed=False, created=[], stopped=[])
    record = Replacements(backup_dir)
    if not record.is_pending() or check_mode:
        return dict(Account().sentences(), changed=record.is_pending(), created=[], stopped=record.stopped)
    return catch_up.run_alone(params, lambda policy: _take_over(params, backup_dir, policy))


def _take_over(params, backup_dir, policy):
    # type: (dict[str, t.Any], str, t.Any) -> dict[str, t.Any]
    converted = conversion.read_record(backup_dir)
    record = Replacements(backup_dir)  # again, because a killed run may have continued until now
    account = Account()
    if not record.is_finished:
        _match_final_queries(record, converted)
        if record.tasks:
            _backfill_and_create(params, record, converted, policy, account)
        record.is_finished = True
        record.save()
    created = [task["name"] for task in record.tasks]
    return dict(account.sentences(), changed=bool(created), created=created, stopped=record.stopped)


def _match_final_queries(record, converted):
    # type: (Replacements, dict[str, t.Any]) -> None
    """Keep only the entries for the continuous queries that 1.x had at its stop, and list any others as stopped."""
    metastore = meta_file.load(os.path.join(os_path(converted["old"]["meta"]), "meta.db"))
    texts = {entry["query"]: entry["text"] for entry in query_sources.definitions(metastore)}
    record.tasks = [task for task in record.tasks if texts.get(task["query"]) == task["text"]]
    record.stopped = [entry for entry in record.stopped if texts.get(entry["query"]) == entry["text"]]
    known = {entry["query"] for entry in record.tasks + record.stopped}
    for name in sorted(set(texts) - known):
        record.stopped.append({"query": name, "text": texts[name], "reason": UNFORESEEN})


def _backfill_and_create(params, record, converted, policy, account):
    # type: (dict[str, t.Any], Replacements, dict[str, t.Any], t.Any, Account) -> None
    server = TaskServer(dict(params, timeout=catch_up.REQUEST_LIFETIME))
    outage = _outage(params, converted["time"], policy.now())
    bucket_ids = {(database, name): key for key, (database, name) in converted["buckets"].items()}
    all_runs = []
    for task in record.tasks:
        first = first_open_run(outage.stopped, record.done_until.get(task["query"], 0))
        all_runs.append(MissedRuns(task, bucket_ids, first))
    if policy.enabled and any(runs.query.times(runs.first, outage.resent) for runs in all_runs):
        # The recorded start is in the future if the clock was set back since.
        policy.sleep(max(0.0, outage.resent - max(policy.now(), outage.up)))

    organization = server.own_organization()
    created_at = _existing_tasks(os_path(params["bolt_path"]), organization)
    replay = Replay(server, outage.stopped, policy, Losses(server, params, outage))

    def backfill(now):
        # type: (float) -> None
        for runs in all_runs:
            replay.run(runs, created_at.get(runs.task["name"], now), all_runs)
            if runs.outcomes and not runs.listed():  # a resumed run must list those again
                record.done_until[runs.task["query"]] = max(runs.outcomes)
        record.save()

    for _round in range(ROUNDS):
        begun = policy.now()
        backfill(begun)
        if policy.now() - begun < SCHEDULER_LAG:
            break
    for task in record.tasks:
        if task["name"] not in created_at:
            policy.checkpoint()
            created_at[task["name"]] = server.create(organization, task["flux"], "Replaces the " + task["query"])
    backfill(policy.now())
    for runs in all_runs:
        runs.report(account)


def _outage(params, converted_at, now):
    # type: (dict[str, t.Any], float, float) -> Outage
    """Return the outage in which the server was converted."""
    recorded = Ledger(os_path(params["state_dir"])).recorded_outages()
    earlier = [outage for outage in recorded if outage["stopped"] <= converted_at]
    stopped = earlier[-1]["stopped"] if earlier else converted_at
    up = (earlier[-1]["up"] if earlier else None) or now
    return Outage(stopped, up, resent=up + max(params["delay"], min(up - stopped, BACKOFF_LIMIT)))


def _existing_tasks(bolt_path, organization):
    # type: (str, str) -> dict[str, float]
    """Return by name when each task of an organization was created, whether it is active or not."""
    records = store.Store(bolt_path, only=[store.TASKS]).each(store.TASKS)
    return {task["name"]: Task(key, task).created for key, task in records if task.get("orgID") == organization}
