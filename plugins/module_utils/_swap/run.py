# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""One call of node_swap: validates the request, then joins the running swap, starts one, or finds nothing to do."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .._errors import FleetError
from .._host import change_record
from .._host.activity import io_mebibytes
from .._host.job import wait_until
from .._host.store import make_dir
from . import check
from .backup import Backup
from .context import Context
from .data import NO_SNAPSHOTS
from .journal import Journal, inherit_outages, new_record, result_of
from .lease import Lease
from .swap import Swap

try:
    from typing import Any, Callable, Dict, Optional, Sequence  # noqa: F401 (read by type comments)

    from .data import DataChange, Snapshots  # noqa: F401
    from .hooks import Hooks  # noqa: F401
    from .journal import Store  # noqa: F401
    from .request import Node, Observation, Request  # noqa: F401
except ImportError:  # Python 2.7 on the node has no typing
    pass

HOLDER_SECONDS = 1.0
EXIT_SECONDS = 5.0


class Call(object):
    """spawn(action, log) runs action in a process that outlives this one and inherits its lock."""

    def __init__(self, request, node, store, spawn, data=(), snapshots=NO_SNAPSHOTS, hooks=None):
        # type: (Request, Node, Store, Callable[[Callable[[], None], str], None], Sequence[DataChange], Snapshots, Optional[Hooks]) -> None
        self.request = request
        self.node = node
        self.store = store
        self.spawn = spawn
        self.lease = Lease(store.directory)
        self.context = Context(request, node, Backup(store.backup_dir), data, snapshots, hooks)
        self.context.resumes = check.is_underway(store.read(), request)

    def predict(self):
        # type: () -> Dict[str, Any]
        """Return the check mode result."""
        record = self.store.read()
        observed = self.context.observe()
        check.validate(self.context, observed, check.is_underway(record, self.request), staged=False)
        done = self._is_done(observed, record)
        return dict(self._result("unchanged" if done else self.request.state), changed=not done)

    def perform(self, wait):
        # type: (float) -> Dict[str, Any]
        """Run the swap and wait a limited time; the result says whether it finished."""
        make_dir(self.store.directory)
        holder = {"id": self.request.id, "state": self.request.state, "run": self.request.run, "pid": os.getpid()}
        if not self.store.lock.take(holder, sleep=self.node.sleep):
            return self._join(wait)
        try:
            found = self._find_done() or self._start()
        finally:
            self.node.packages.lock.release()
            self.store.lock.release()
        return found if found["finished"] else self._follow(self.request.run, wait)

    def _join(self, wait):
        # type: (float) -> Dict[str, Any]
        holder = wait_until(
            self.store.lock.holder, HOLDER_SECONDS, self.node.sleep
        )  # written just after the lock is taken
        if (holder.get("id"), holder.get("state")) != (self.request.id, self.request.state):
            raise FleetError(
                "another swap is running on this node: {0}, state {1}, process {2}".format(
                    *[holder.get(key) for key in ("id", "state", "pid")]
                ),
                "no swap, or {0} with state {1}".format(self.request.id, self.request.state),
                "wait for it to finish and call again",
            )
        return self._follow(holder["run"], wait)

    def _find_done(self):
        # type: () -> Optional[Dict[str, Any]]
        """Return this run's result if the swap finished after an earlier call returned."""
        record = self.store.read()
        if record.get("finished") and record["run"] == self.request.run:
            return result_of(record)
        check.refuse_other_swap(record, self.request)
        return None

    def _start(self):
        # type: () -> Dict[str, Any]
        former = self.store.read()
        record = new_record(self.request.id, self.request.state, self.request.run)
        inherit_outages(record, former)
        journal = Journal(record, self.node.now, self.node.clock, lambda _record: None)
        observations = []
        journal.step("look", lambda: observations.append(self._look(journal, former)))
        underway = check.is_underway(former, self.request)
        if self._is_done(observations[0], former):
            return self._finish_done(former, underway)
        journal.step("verify", lambda: check.validate(self.context, observations[0], underway, staged=True))
        self._take_over(record, former, observations[0], underway)
        journal = Journal(record, self.node.now, self.node.clock, self.store.write)
        if not (observations[0].response.status or observations[0].old_response.status):
            record["was_down"] = record["stopped_at"] is None or bool(former.get("was_down"))
            journal.was_down_since(record["steps"][0]["started"])
        journal.attempt(lambda: change_record.save(self.store.directory))  # the former swap
        journal.save()
        work = self._worker(journal, observations[0])
        self.node.packages.lock.hand_over(
            lambda action: self.spawn(action, self.store.log.path), self._replace_lease, work
        )
        return result_of(record)

    def _look(self, journal, former):
        # type: (Journal, Dict[str, Any]) -> Observation
        """Observe the node, and take the package manager's lock if it is needed. Nothing is recorded yet, so a timeout leaves no trace."""
        observed, lock = self.context.observe(), self.node.packages.lock
        if (
            not self.context.may_install(observed)
            or self._is_done(observed, former)
            or (self.lease.is_active() and lock.share())
        ):
            return observed
        holder = lock.acquire(self.node.sleep)
        if not holder:
            return observed
        journal.note("waited for the package manager, which was locked by {0}".format(holder))
        return self.context.observe()

    def _replace_lease(self):
        # type: () -> None
        self.node.service.adopt(os.getpid())  # first, so that the processes of a hold leave the login session too
        if self.lease.is_active():
            self.node.service.hold()
            self.lease.end()

    def _worker(self, journal, observed):
        # type: (Journal, Observation) -> Callable[[], None]
        def work():
            # type: () -> None
            journal.record["pid"] = os.getpid()
            Swap(self.context, journal, observed).run()

        return work

    def _take_over(self, record, former, observed, underway):
        # type: (Dict[str, Any], Dict[str, Any], Observation, bool) -> None
        """Resume an interrupted swap."""
        if not underway:
            return
        record["resumed"] = True
        record["notes"].append(_resume_note(former))
        if not observed.state.running:
            record["stopped_at"] = former.get("stopped_at")
        elif former.get("stopped_at") is not None:  # unknown if it came up without the swap
            record["downtime"] = None if former.get("is_down") else former["downtime"] or None

    def _is_done(self, observed, record):
        # type: (Observation, Dict[str, Any]) -> bool
        outcome = {"swapped": "swapped", "restored": "restored"}[self.request.state]
        trusted = bool(
            record.get("id") == self.request.id and record.get("finished") and record.get("outcome") == outcome
        )
        if self.request.state == "restored":
            return self.context.is_restored(observed, trusted)
        return self.context.is_swapped(observed, trusted)

    def _finish_done(self, former, underway):
        # type: (Dict[str, Any], bool) -> Dict[str, Any]
        """Report that nothing is left to do, and complete the record of an interrupted swap."""
        if not underway:  # the controller may have missed the result
            is_same = (former.get("id"), former.get("outcome")) == (self.request.id, self.request.state)
            return dict(self._result("unchanged"), downtime=former["downtime"] if is_same else 0.0)
        self.node.service.release()
        self.context.copies.tidy()
        former["notes"].append(_resume_note(former))
        if self.request.state == "swapped":
            self.context.copies.mark_served()
        former.update(
            finished=True,
            outcome=self.request.state,
            state=self.request.state,
            run=self.request.run,
            changed=True,
            step="",
        )
        unknown = former["stopped_at"] is not None and (former.get("is_down") or not former["downtime"])
        former["is_down"] = False
        former.update(
            error="", downtime=None if unknown else former["downtime"], served_by_new=self.context.copies.served()
        )
        former["steps"] = [dict(step, status="ok") if step["status"] == "running" else step for step in former["steps"]]
        self.store.write(former)
        return result_of(former)

    def _result(self, outcome):
        # type: (str) -> Dict[str, Any]
        record = new_record(self.request.id, self.request.state, self.request.run)
        record.update(finished=True, outcome=outcome, served_by_new=self.context.copies.served())
        record["kept"] = {"dir": self.context.copies.directory, "files": self.context.copies.listing()}
        return result_of(record)

    def _follow(self, run, wait):
        # type: (str, float) -> Dict[str, Any]
        """Wait until the swap finishes, its process dies or the time is up."""

        def is_finished(record):
            # type: (Dict[str, Any]) -> bool
            return record.get("run") == run and record["finished"]

        wait_until(lambda: self.store.lock.is_free() or is_finished(self.store.read()), wait, self.node.sleep)
        record = self.store.read()  # read after the lock check, because an exited process has written its final record
        if is_finished(record):
            wait_until(
                self.store.lock.is_free, EXIT_SECONDS, self.node.sleep
            )  # so that the next call finds the lock free
            return result_of(record)
        if record.get("run") != run:
            return dict(self._result(""), finished=False, run=run, progress=0)
        # I/O shows the progress of copies and conversions. Polling causes I/O too, but has its own timeouts.
        return dict(result_of(record), progress=record.get("progress", 0) + io_mebibytes(record["pid"]))


def _resume_note(former):
    # type: (Dict[str, Any]) -> str
    return "resumed after an interruption in step {0}".format(former.get("step") or "(none)")
