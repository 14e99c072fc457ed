# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""One call of influxdb_catch_up: backfills the scheduled work of the outages that swap.json records.

Related outages form a gap (outages.py), to which backfill.py applies its rule. Only one call works on a node at a time.
A gap is closed once its work is backfilled or listed, so an interrupted call is continued, and a finished one is not
repeated. Stops that no swap has recorded are not seen.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host.job import Lock
from ..._host.paths import os_path
from ..._host.store import read_json
from ..api import node_client
from ..api.timestamps import BILLION, parse_time
from .backfill import FEEDER_MARGIN, OFFSET_WAIT, SCHEDULER_LAG, TIME_LIMIT, Backfill, Policy
from .continuous import ContinuousQuery, query_jobs
from .job import Job  # noqa: F401 (read by type comments)
from .losses import Losses, end_delete_logs
from .outages import Account, Gap, Ledger  # noqa: F401 (Gap is read by type comments)
from .replacements import Replacements
from .task_runs import task_jobs
from .tasks import TaskServer
from .worker import run_detached

LOCK = "catch_up.lock"
REQUEST_LIFETIME = 24 * 3600
"""Seconds. This only ends the process of a server that hangs for good."""
ARGUMENTS = dict(
    node_client.ARGUMENTS,
    state_dir={"type": "path", "default": "/var/lib/dbfleet"},
    data_dir={"type": "path"},
    wal_dir={"type": "path"},
    bolt_path={"type": "path"},
    conversion={"type": "path"},
    has_stopped={"type": "bool", "default": False},
    enabled={"type": "bool", "default": True},
    delay={"type": "int", "default": 30},
    limit={"type": "int", "default": 100},
)  # type: dict[str, dict[str, t.Any]]


def catch_up(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    """Backfill the scheduled work of all outages that are left, and return the module's result."""
    if params["delay"] < 0 or params["limit"] < 1:
        raise FleetError(
            "delay is {delay} and limit is {limit}".format(**params), "a delay of at least 0 and a limit of at least 1"
        )
    state_dir = os_path(params["state_dir"])
    ledger = Ledger(state_dir)
    account = Account()
    if params["has_stopped"] and not ledger.recorded_outages():
        account.not_checked("whether scheduled work was skipped", "swap.json does not have the time of the stop")
    # The delay and the server's start change the times of a gap, but not whether there is one.
    if ledger.gaps(delay=0, server_start=0):
        if check_mode:
            account.changed = params["enabled"]
        else:
            return _close_gaps_under_lock(params, state_dir, account)
    return _result(account)


def _result(account):
    # type: (Account) -> dict[str, t.Any]
    return dict(
        account.sentences(), changed=account.changed, findings=account.unchecked, has_failures=account.has_failures
    )


def _close_gaps_under_lock(params, state_dir, account):
    # type: (dict[str, t.Any], str, Account) -> dict[str, t.Any]
    def work(policy):
        # type: (Policy) -> dict[str, t.Any]
        # The ledger is read again, because an earlier backfill may have added to it.
        _close_gaps(params, Ledger(state_dir), account, policy)
        end_delete_logs(state_dir)
        return _result(account)

    return run_alone(params, work)


def run_alone(params, work):
    # type: (dict[str, t.Any], t.Callable[[Policy], dict[str, t.Any]]) -> dict[str, t.Any]
    """Return work(policy), which runs detached as the node's only backfill. params: ARGUMENTS."""
    state_dir = os_path(params["state_dir"])
    # The backfill of a killed run can still be at work on the node.
    lock = Lock(os.path.join(state_dir, LOCK))
    patience = params["delay"] + 2 * TIME_LIMIT
    if not lock.take({"pid": os.getpid()}, patience):
        raise FleetError("An earlier backfill is still waiting for the server")

    def detached(require_module):
        # type: (t.Callable[[], None]) -> dict[str, t.Any]
        ledger = Ledger(state_dir)
        outages = ledger.recorded_outages()

        def checkpoint():
            # type: () -> None
            require_module()
            if ledger.recorded_outages() != outages:
                raise FleetError("A rollback or a cleanup has ended the backfill")

        return work(Policy(params["enabled"], params["limit"], checkpoint=checkpoint))

    try:
        return run_detached(detached, params["delay"] + OFFSET_WAIT + max(params["timeout"], TIME_LIMIT))
    finally:
        lock.release()


def _close_gaps(params, ledger, account, policy):
    # type: (dict[str, t.Any], Ledger, Account, Policy) -> None
    """Backfill the work of each open gap, oldest first, and record it as dealt with."""
    outages = ledger.recorded_outages()
    is_v2 = bool(params["bolt_path"])
    connection = dict(params, timeout=REQUEST_LIFETIME, is_backfill=True)
    server = TaskServer(connection) if is_v2 else node_client.Api(connection)  # type: t.Any
    gaps = ledger.gaps(params["delay"], _start_time(server, policy))
    if gaps and params["conversion"]:
        # After the rollback of a conversion, continuous queries have not run since 1.x was stopped for it.
        converted_at = read_json(params["conversion"]).get("time", policy.now())
        gaps[-1].extend_back(converted_at, outages)
    for gap in gaps:
        if is_v2:
            jobs = task_jobs(server, gap, policy, account)
        else:
            jobs = query_jobs(server, account)
            if params["conversion"] and gap is gaps[-1]:
                _credit_tasks(jobs, os.path.dirname(os_path(params["conversion"])), gap)
        Backfill(jobs, gap, policy, Losses(server, params, gap.outages[0]), account).run()
        policy.checkpoint()
        ledger.close(gap)
    if is_v2:
        account.has_failures = any(task.last_run_failed for task in server.tasks())


def _credit_tasks(jobs, backup_dir, gap):
    # type: (list[Job], str, Gap) -> None
    """After the rollback of a conversion, leave out the runs that the translated tasks have done."""
    record = Replacements(backup_dir)
    if not record.is_finished:
        return
    waits = {task["query"]: task["wait"] for task in record.tasks}
    for job in jobs:
        if isinstance(job, ContinuousQuery) and job.name in waits:
            # The stop may have canceled the last run, or have come before that was due.
            unfinished = waits[job.name] + min(job.every, FEEDER_MARGIN) + SCHEDULER_LAG
            job.replaced_until = gap.outages[-1].stopped - unfinished


def _start_time(server, policy):
    # type: (t.Any, Policy) -> float
    """Return when the server started, or else the present."""
    started = server.started()
    if started and started[0]:
        return float(parse_time(started[0]) / BILLION)
    return policy.now()
