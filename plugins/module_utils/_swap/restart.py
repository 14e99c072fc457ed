# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Stops and starts a server without changing its version, for the states stopped, restarted and cleared of node_swap.

Like a swap, this runs in a detached process that holds swap.lock, so a lost controller never leaves it between its stop
and its start. Only the state stopped ends with the server down, for the operator's hook.

A restart is open from just before its stop until the controller has verified and cleared it. While it is open, a server
that has started since the stop is not restarted again, unless it is stale or the caller asks for that.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import traceback

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._host import change_record, restart_record, staleness
from .._host.error_output import with_logged_error
from .._host.files import remove_entry, remove_file
from .._host.job import wait_until
from .._host.paths import list_dir
from .._host.store import make_dir, write_json
from . import steps
from .control import Control  # noqa: F401
from .data import Snapshots  # noqa: F401
from .following import follow
from .journal import Journal, RestartStore, inherit_outages, new_record, result_of  # noqa: F401
from .request import FAILED
from .starting import Starting

STOPPED = "stopped"
RESTARTED = "restarted"
CLEARED = "cleared"
HOLDER_SECONDS = 1.0
TRACEBACK_LINES = 10
KEPT_FOR_HEALTH_CHECKS = "service.json"


class Restart(object):
    """One call. request: the options of node_swap. spawn(action, log) runs action in a detached process."""

    def __init__(self, request, control, store, snapshots, spawn):
        # type: (dict[str, t.Any], Control, RestartStore, Snapshots, t.Callable[[t.Callable[[], None], str], None]) -> None
        self._request = request
        self._control = control
        self._node = control.node
        self._store = store
        self._snapshots = snapshots
        self._spawn = spawn
        self._marker = restart_record.stop_marker(store.work_dir)
        self._starting = None  # type: t.Optional[Starting]
        record = new_record(request["id"], request["state"], request["run"])
        self._journal = Journal(record, self._node.now, self._node.clock, store.write)

    def perform(self, wait):
        # type: (float) -> dict[str, t.Any]
        """Begin or follow the work, and wait at most so many seconds. The result says whether it has finished."""
        request = self._request
        lock = self._store.lock
        make_dir(self._store.backup_dir)
        holder = {"id": request["id"], "state": request["state"], "run": request["run"], "pid": os.getpid()}
        if not lock.take(holder, sleep=self._node.sleep):
            return self._follow(self._running_run(), wait)
        try:
            former = self._store.read()
            if former.get("finished") and former["run"] == request["run"]:
                return result_of(former)
            self._begin(former)
        finally:
            lock.release()
        return self._follow(request["run"], wait)

    def _running_run(self):
        # type: () -> str
        """Return the run of the process that holds the lock. Raises FleetError if it does something else."""
        holder = wait_until(self._store.lock.holder, HOLDER_SECONDS, self._node.sleep)
        if (holder.get("id"), holder.get("state")) != (self._request["id"], self._request["state"]):
            problem = "another swap is running on this node: {0}, process {1}"
            raise FleetError(problem.format(holder.get("id"), holder.get("pid")), remedy="wait for it to finish")
        return str(holder["run"])

    def _follow(self, run, wait):
        # type: (str, float) -> dict[str, t.Any]
        result = follow(self._store, run, wait, self._node.sleep)
        return result or dict(result_of(self._journal.record), run=run, progress=0)

    def _begin(self, former):
        # type: (dict[str, t.Any]) -> None
        record = self._journal.record
        inherit_outages(record, former)
        if not self._node.service.state().running:
            record["was_down"] = not former.get("is_down")
            self._journal.was_down_since(self._node.now())
        self._store.write(record)  # unlike later ones, this write must succeed: nothing has changed yet
        self._spawn(self._run, self._store.log.path)

    def _run(self):
        # type: () -> None
        """In the detached process: do the work, and record its outcome."""
        journal = self._journal
        journal.record["pid"] = os.getpid()
        error = None
        try:
            self._node.service.adopt(os.getpid())
            if self._request["state"] == STOPPED:
                self._stop_for_hook()
            else:
                self._restart()
        except FleetError as failure:
            error = with_logged_error(failure)
            journal.record["log_tail"] = error.facts["log_tail"]
        except Exception as failure:  # the hold must end, whatever has happened
            error = FleetError("{0}: {1}".format(type(failure).__name__, failure))
            journal.record["log_tail"] = traceback.format_exc().splitlines()[-TRACEBACK_LINES:]
        if error and self._control.is_stopped:
            self._start_after(error)
        journal.attempt(self._node.service.release)
        journal.attempt(self._snapshots.seal)
        journal.finish(FAILED if error else self._request["state"], error)

    def _start_after(self, error):
        # type: (FleetError) -> None
        """Start a server that a failed step has left stopped. A plain restart would have started it."""
        try:
            self._start()
            self._wait_ready()
        except (FleetError, EnvironmentError) as failure:
            self._journal.note("the server did not start again after '{0}': {1}".format(error.problem, failure))

    def _stop_for_hook(self):
        # type: () -> None
        self._stop()
        self._journal.step(steps.TAKE_SNAPSHOT, self._snapshots.take)
        self._mark_stopped()

    def _restart(self):
        # type: () -> None
        if not self._has_restarted():
            self._stop()
            self._journal.step(steps.TAKE_SNAPSHOT, self._snapshots.take)
            self._journal.step(steps.START, self._start)
        self._journal.step(steps.WAIT_READY, self._wait_ready)
        if self._starting:
            self._journal.step(steps.CHECK_STABLE, self._check_stable)

    def _has_restarted(self):
        # type: () -> bool
        """Return whether a reboot, the hook or an earlier run has started the server, and that start is current."""
        service = self._node.service.state()
        if self._request["again"] or not os.path.exists(self._marker) or not service.running:
            return False
        process = self._control.server_process(service)
        if not process:
            return False
        try:
            return not staleness.replaced_files([process.pid])
        except FleetError as error:
            self._journal.note("the server is restarted once more, because it may be stale: " + error.problem)
            return False

    def _stop(self):
        # type: () -> None
        """Do what can be done while the server serves, and stop it."""
        journal = self._journal
        is_running = self._node.service.state().running
        journal.step(steps.RELOAD, self._reload)
        if is_running:
            journal.step(steps.PREPARE_SNAPSHOT, self._snapshots.prepare)
        self._open()

        def begin_downtime():
            # type: () -> None
            # The baseline from before the first stop stays until it is compared.
            if is_running and not os.path.exists(self._marker):
                self._control.hooks.before_stop(journal)
            journal.went_down()

        journal.step(steps.STOP, lambda: self._control.stop(begin_downtime, journal.served_until))

    def _reload(self):
        # type: () -> None
        service = self._node.service
        self._control.hooks.configure_service(self._journal.note)
        if self._request["state"] == RESTARTED:
            service.extend_start_timeout()
        service.reload()
        service.require_executables()

    def _open(self):
        # type: () -> None
        record = change_record.read(self._store.directory)
        record["open"].setdefault(self._request["id"], {"version": self._request["version"]})
        change_record.save(self._store.directory, record)

    def _mark_stopped(self):
        # type: () -> None
        write_json(self._marker, {"stopped": self._journal.record["stopped_at"]}, durable=True)

    def _start(self):
        # type: () -> None
        self._starting = self._control.start()
        self._journal.attempt(self._mark_stopped)  # after the start command, because this write would be downtime

    def _wait_ready(self):
        # type: () -> None
        starting = self._starting or Starting(self._node, job=None)
        starting.wait(self._node.probe, self._journal.came_up, self._journal.advanced)

    def _check_stable(self):
        # type: () -> None
        drop_in = self._starting.stay() if self._starting else ""
        if drop_in:
            self._journal.note("the start was slow: {0} raises the unit's start timeout".format(drop_in))


def clear(store, change, remove_snapshots):
    # type: (RestartStore, str, t.Callable[[str], None]) -> None
    """End a restart. In this order, an interruption leaves nothing that the next one would take for its own."""
    remove_file(restart_record.stop_marker(store.work_dir))
    remove_snapshots(store.work_dir)
    record = change_record.read(store.directory)
    if record["open"].pop(change, None):
        change_record.save(store.directory, record)
    for name in list_dir(store.work_dir):
        if name != KEPT_FOR_HEALTH_CHECKS:
            remove_entry(os.path.join(store.work_dir, name))
