# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""One call of node_swap: joins the running swap, starts one, or finds nothing to do.

A swap runs in a detached process, which holds swap.lock until it exits and keeps its record in swap.json. So at most
one swap runs on a node. A call with the same id and state follows it; any other is refused, as is a call with another
id while a killed swap is unfinished.

The node is inspected and the request validated before the record is written, so a refusal leaves the former record.
Calls with the same run get the stored result of a finished swap; any other call inspects the node again. A call waits
only a limited time. Its result has finished=false if the swap is still running, and also if it was killed.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._host import change_record
from .._host.job import wait_until
from .._host.store import make_dir
from . import check, completion, steps
from .backup import Backup
from .context import Context
from .data import NO_SNAPSHOTS, DataChange, Snapshots  # noqa: F401
from .following import follow
from .hooks import Hooks  # noqa: F401
from .journal import (
    Journal,
    Store,  # noqa: F401
    inherit_outages,
    new_record,
    result_of,
)
from .lease import Lease
from .request import RESTORED, SWAPPED, UNCHANGED, Node, Observation, Request  # noqa: F401
from .swap import Swap

HOLDER_SECONDS = 1.0
"""How long to wait for the description of the lock's holder, which is written just after the lock is taken."""


class Call(object):
    """One call. spawn(action, log) runs action in a process that outlives this one and inherits its lock."""

    def __init__(
        self,
        request,  # type: Request
        node,  # type: Node
        store,  # type: Store
        spawn,  # type: t.Callable[[t.Callable[[], None], str], None]
        data=(),  # type: t.Sequence[DataChange]
        snapshots=NO_SNAPSHOTS,  # type: Snapshots
        hooks=None,  # type: t.Optional[Hooks]
    ):
        # type: (...) -> None
        self.request = request
        self.node = node
        self.store = store
        self.spawn = spawn
        self.lease = Lease(store.directory)
        self.context = Context(request, node, Backup(store.backup_dir), data, snapshots, hooks)
        self.context.is_resumed = check.is_underway(store.read(), request)

    def predict(self):
        # type: () -> dict[str, t.Any]
        """Return the check mode result."""
        former = self.store.read()
        observed = self.context.observe()
        check.validate(self.context, observed, check.is_underway(former, self.request), is_staged=False)
        if self._is_complete(observed, former):
            return self._result_without_steps(UNCHANGED)
        return dict(self._result_without_steps(self.request.state), changed=True)

    def prepare(self):
        # type: () -> None
        """Do what can precede a drain: wait for the package manager, validate the request, and uncompress the package.

        This keeps no lock and writes no record, so the swap need not follow. If it does, it validates again.
        """
        former = self.store.read()
        check.refuse_other_swap(former, self.request)
        if self.context.is_resumed:  # its process may still be running
            return
        observed = self.context.observe()
        if self._is_complete(observed, former):
            return
        if self.context.needs_package_manager(observed) and self.node.packages.lock.holder():
            self.node.packages.lock.wait(self.node.sleep)
            observed = self.context.observe()
        check.validate(self.context, observed, is_resumed=False, is_staged=True)
        self.context.uncompress_package(observed)

    def perform(self, wait):
        # type: (float) -> dict[str, t.Any]
        """Run the swap and wait at most so many seconds; the result says whether it finished."""
        make_dir(self.store.directory)
        holder = {"id": self.request.id, "state": self.request.state, "run": self.request.run, "pid": os.getpid()}
        if not self.store.lock.take(holder, sleep=self.node.sleep):
            return self._join(wait)
        try:
            result = self._stored_result() or self._start()
        finally:
            self.node.packages.lock.release()
            self.store.lock.release()
        if result["finished"]:
            return result
        return self._follow(self.request.run, wait)

    def _join(self, wait):
        # type: (float) -> dict[str, t.Any]
        """Follow the running swap if it is the requested one, else refuse."""
        holder = wait_until(self.store.lock.holder, HOLDER_SECONDS, self.node.sleep)
        if holder.get("id") != self.request.id or holder.get("state") != self.request.state:
            problem = "another swap is running on this node: {0}, state {1}, process {2}"
            raise FleetError(
                problem.format(holder.get("id"), holder.get("state"), holder.get("pid")),
                "no swap, or {0} with state {1}".format(self.request.id, self.request.state),
                "wait for it to finish and call again",
            )
        return self._follow(holder["run"], wait)

    def _stored_result(self):
        # type: () -> t.Optional[dict[str, t.Any]]
        """Return this run's result if its swap finished after an earlier call. Refuse if another swap is unfinished."""
        record = self.store.read()
        if record.get("finished") and record["run"] == self.request.run:
            return result_of(record)
        check.refuse_other_swap(record, self.request)
        return None

    # Starting a swap

    def _start(self):
        # type: () -> dict[str, t.Any]
        """Inspect the node, validate the request and spawn the swap, unless nothing is left to do."""
        former = self.store.read()
        record = new_record(self.request.id, self.request.state, self.request.run)
        inherit_outages(record, former)

        # These two steps are not saved yet, so a refusal or a timeout leaves no trace.
        unsaved = Journal(record, self.node.now, self.node.clock, write=lambda _record: None)
        observed = unsaved.step(steps.INSPECT, lambda: self._observe_and_lock(unsaved, former))
        is_resumed = check.is_underway(former, self.request)
        if self._is_complete(observed, former):
            if is_resumed:
                return self._finish_interrupted_record(former)
            return self._unchanged_result(former)
        unsaved.step(steps.VALIDATE, lambda: check.validate(self.context, observed, is_resumed, is_staged=True))

        if is_resumed:
            _continue_record(record, former, observed)
        journal = Journal(record, self.node.now, self.node.clock, self.store.write)
        is_responding = observed.response.status or observed.old_response.status
        if not is_responding:
            # The outage began at an unknown time, unless the interrupted swap itself stopped the service.
            record["was_down"] = record["stopped_at"] is None or bool(former.get("was_down"))
            inspected_at = record["steps"][0]["started"]
            journal.was_down_since(inspected_at)
        journal.attempt(lambda: change_record.save(self.store.directory))  # the former swap
        journal.save()
        self._spawn_swap(journal, observed)
        return result_of(record)

    def _observe_and_lock(self, journal, former):
        # type: (Journal, dict[str, t.Any]) -> Observation
        """Return the node's state, and take the package manager's lock if the swap needs it."""
        observed = self.context.observe()
        lock = self.node.packages.lock
        if not self.context.needs_package_manager(observed) or self._is_complete(observed, former):
            return observed
        if self.lease.is_active() and lock.share():  # our own background process has acquired it
            return observed
        holder = lock.acquire(self.node.sleep)
        if not holder:
            return observed
        journal.note("waited for the package manager, which was locked by {0}".format(holder))
        return self.context.observe()  # the holder may have changed the node

    def _spawn_swap(self, journal, observed):
        # type: (Journal, Observation) -> None
        """Run the swap in a detached process, which takes over the package manager's lock."""

        def spawn(action):
            # type: (t.Callable[[], None]) -> None
            self.spawn(action, self.store.log.path)

        def run_swap():
            # type: () -> None
            journal.record["pid"] = os.getpid()
            Swap(self.context, journal, observed).run()

        self.node.packages.lock.hand_over(spawn, self._take_over_service, run_swap)

    def _take_over_service(self):
        # type: () -> None
        """In the detached process: leave the login session, and hold the service in place of an active lease."""
        self.node.service.adopt(os.getpid())  # first, so that the processes of a hold leave the login session too
        if self.lease.is_active():
            self.node.service.hold()
            self.lease.end()

    # A node that needs no change

    def _is_complete(self, observed, former):
        # type: (Observation, dict[str, t.Any]) -> bool
        """Return whether the node is already in the requested state."""
        is_recorded = self._has_requested_outcome(former) and bool(former.get("finished"))
        if self.request.state == RESTORED:
            return completion.is_restored(self.context, observed, is_recorded)
        return completion.is_swapped(self.context, observed, is_recorded)

    def _has_requested_outcome(self, record):
        # type: (dict[str, t.Any]) -> bool
        return record.get("id") == self.request.id and record.get("outcome") == self.request.state

    def _unchanged_result(self, former):
        # type: (dict[str, t.Any]) -> dict[str, t.Any]
        result = self._result_without_steps(UNCHANGED)
        if self._has_requested_outcome(former):  # the controller may have missed that swap's result
            result["downtime"] = former["downtime"]
        return result

    def _finish_interrupted_record(self, record):
        # type: (dict[str, t.Any]) -> dict[str, t.Any]
        """Complete the record of a swap that was interrupted although its goal is reached, and return its result."""
        backup = self.context.backup
        self.node.service.release()
        backup.restore_leftovers()
        record["notes"].append(_resume_note(record))
        if self.request.state == SWAPPED:
            backup.mark_served()

        if record["stopped_at"] is not None:
            record["downtime"] = _measured_downtime(record)
        for step in record["steps"]:
            if step["status"] == "running":
                step["status"] = "ok"
        record.update(
            finished=True,
            outcome=self.request.state,
            state=self.request.state,
            run=self.request.run,
            changed=True,
            step="",
            is_down=False,
            error="",
            served_by_new=backup.has_served(),
        )
        self.store.write(record)
        return result_of(record)

    def _result_without_steps(self, outcome):
        # type: (str) -> dict[str, t.Any]
        record = new_record(self.request.id, self.request.state, self.request.run)
        record["finished"] = True
        record["outcome"] = outcome
        record["served_by_new"] = self.context.backup.has_served()
        record["kept"] = self.context.backup.summary()
        return result_of(record)

    # Waiting for a swap

    def _follow(self, run, wait):
        # type: (str, float) -> dict[str, t.Any]
        """Wait until a run's swap finishes, its process dies or the time is up, and return its current result."""
        result = follow(self.store, run, wait, self.node.sleep)
        if result is None:
            return dict(self._result_without_steps(outcome=""), finished=False, run=run, progress=0)
        return result


def _continue_record(record, former, observed):
    # type: (dict[str, t.Any], dict[str, t.Any], Observation) -> None
    """Mark a new record as resuming an interrupted swap, and carry over its downtime."""
    record["resumed"] = True
    record["notes"].append(_resume_note(former))
    if not observed.service.running:
        record["stopped_at"] = former.get("stopped_at")
    elif former.get("stopped_at") is not None:
        record["downtime"] = _measured_downtime(former)


def _measured_downtime(record):
    # type: (dict[str, t.Any]) -> t.Optional[float]
    """Return the downtime of a swap that stopped the service, or None if the service came up without the swap."""
    if record.get("is_down") or not record["downtime"]:
        return None
    return record["downtime"]


def _resume_note(former):
    # type: (dict[str, t.Any]) -> str
    return "resumed after an interruption in step {0}".format(former.get("step") or "(none)")
