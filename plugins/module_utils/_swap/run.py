# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""One call of node_swap: validates the request, then joins the running swap, starts one, or finds nothing to do."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import signal
import time
import traceback

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.activity import io_mebibytes
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.store import make_dir
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap import check
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap.backup import Backup
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap.context import Context
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap.data import NO_SNAPSHOTS
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap.journal import Journal, new_record, result_of
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap.swap import Swap

try:
    from typing import Any, Callable, Dict, Optional, Sequence  # noqa: F401 (read by type comments)

    from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.store import Store  # noqa: F401
    from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap.data import DataChange, Snapshots  # noqa: F401
    from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap.hooks import Hooks  # noqa: F401
    from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap.request import Node, Observation, Request  # noqa: F401
except ImportError:  # Python 2.7 on the node has no typing
    pass

FOLLOW_PAUSE = 0.05
EXIT_PAUSE = 5.0
LOCK_ATTEMPTS = 3


class Call(object):
    """spawn(action, log) runs action in a process that outlives this one and inherits its lock."""

    def __init__(self, request, node, store, spawn, data=(), snapshots=NO_SNAPSHOTS, hooks=None):
        # type: (Request, Node, Store, Callable[[Callable[[], None], str], None], Sequence[DataChange], Snapshots, Optional[Hooks]) -> None
        self.request = request
        self.node = node
        self.store = store
        self.spawn = spawn
        self.context = Context(request, node, Backup(store.kept), data, snapshots, hooks)
        self.context.resumes = check.is_underway(store.read(), request)

    def predict(self):
        # type: () -> Dict[str, Any]
        """Return the check mode result."""
        record = self.store.read()
        observed = self.context.look()
        check.validate(self.context, observed, check.is_underway(record, self.request), staged=False)
        done = self._is_done(observed, record)
        return dict(self._result("unchanged" if done else self.request.state), changed=not done)

    def perform(self, wait):
        # type: (float) -> Dict[str, Any]
        """Run the swap and wait a limited time; the result says whether it finished."""
        make_dir(self.store.directory)
        holder = {"id": self.request.id, "state": self.request.state, "run": self.request.run, "pid": os.getpid()}
        if not self._take_lock(holder):
            return self._join(wait)
        try:
            found = self._find_done() or self._start()
        finally:
            self.store.lock.release()
        return found if found["finished"] else self._follow(self.request.run, wait)

    def _take_lock(self, holder):
        # type: (Dict[str, Any]) -> bool
        """Take the lock, with retries: a process that only tests it holds it briefly."""
        for _attempt in range(LOCK_ATTEMPTS):
            if self.store.lock.take(holder):
                return True
            self.node.sleep(FOLLOW_PAUSE)
        return False

    def _join(self, wait):
        # type: (float) -> Dict[str, Any]
        holder = self._holder()
        if (holder.get("id"), holder.get("state")) != (self.request.id, self.request.state):
            raise FleetError(
                "another swap is running on this node: {0}, state {1}, process {2}".format(
                    *[holder.get(key) for key in ("id", "state", "pid")]
                ),
                "no swap, or {0} with state {1}".format(self.request.id, self.request.state),
                "wait for it to finish and call again",
            )
        return self._follow(holder["run"], wait)

    def _holder(self):
        # type: () -> Dict[str, Any]
        """Return the lock's holder, which is written just after the lock is taken."""
        for _attempt in range(20):
            holder = self.store.lock.holder()
            if holder:
                return holder
            self.node.sleep(FOLLOW_PAUSE)
        return {}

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
        journal = Journal(record, self.node.now, self.node.clock, lambda _record: None)
        looks = []
        journal.step("look", lambda: looks.append(self.context.look()))
        underway = check.is_underway(former, self.request)
        if self._is_done(looks[0], former):
            return self._finish_done(former, underway)
        journal.step("verify", lambda: check.validate(self.context, looks[0], underway, staged=True))
        self._take_over(record, former, looks[0], underway)
        journal = Journal(record, self.node.now, self.node.clock, self.store.write)
        journal.save()
        self.spawn(self._worker(journal, looks[0]), self.store.log.path)
        return result_of(record)

    def _worker(self, journal, observed):
        # type: (Journal, Observation) -> Callable[[], None]
        def work():
            # type: () -> None
            journal.record["pid"] = os.getpid()
            self.node.service.adopt(os.getpid())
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
            record["downtime"] = former["downtime"] or None

    def _is_done(self, observed, record):
        # type: (Observation, Dict[str, Any]) -> bool
        outcome = {"swapped": "swapped", "restored": "restored"}[self.request.state]
        trusted = bool(record.get("id") == self.request.id and record.get("finished") and record.get("outcome") == outcome)
        if self.request.state == "restored":
            return self.context.is_restored(observed, trusted)
        return self.context.is_swapped(observed, trusted)

    def _finish_done(self, former, underway):
        # type: (Dict[str, Any], bool) -> Dict[str, Any]
        """Report that nothing is left to do, and complete the record of an interrupted swap."""
        if not underway:  # the controller may have missed the result
            is_same = (former.get("id"), former.get("outcome")) == (self.request.id, self.request.state)
            return dict(self._result("unchanged"), downtime=former["downtime"] if is_same else 0.0)
        self.context.copies.tidy()
        former["notes"].append(_resume_note(former))
        if self.request.state == "swapped":
            self.context.copies.mark_served()
        former.update(finished=True, outcome=self.request.state, state=self.request.state, run=self.request.run, changed=True, step="")
        unknown = former["stopped_at"] is not None and not former["downtime"]
        former.update(error="", downtime=None if unknown else former["downtime"], served_by_new=self.context.copies.served())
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
        deadline = self.node.clock() + wait
        while True:
            over = self.store.lock.is_free() or self.node.clock() >= deadline
            record = self.store.read()  # read after the lock check, because an exited process has written its final record
            ours = record.get("run") == run
            if ours and record["finished"]:
                return self._ended(record)
            if over:
                # I/O shows the progress of copies and conversions. Polling causes I/O too, but has its own timeouts.
                progress = record.get("progress", 0) + io_mebibytes(record["pid"]) if ours else 0
                return dict(result_of(record) if ours else self._result(""), finished=False, run=run, progress=progress)
            self.node.sleep(FOLLOW_PAUSE)

    def _ended(self, record):
        # type: (Dict[str, Any]) -> Dict[str, Any]
        """The process ends right after its last record; wait for it, so that the next call finds the lock free."""
        deadline = self.node.clock() + EXIT_PAUSE
        while not self.store.lock.is_free() and self.node.clock() < deadline:
            self.node.sleep(FOLLOW_PAUSE)
        return result_of(record)


def _resume_note(former):
    # type: (Dict[str, Any]) -> str
    return "resumed after an interruption in step {0}".format(former.get("step") or "(none)")


def detach(action, log):
    # type: (Callable[[], None], str) -> None
    """Run action in a daemon process, without the caller's terminal or open files. Its output goes to log."""
    child = os.fork()
    if child:
        os.waitpid(child, 0)
        return
    try:
        os.setsid()
        if not os.fork():
            _redirect_output(log)
            action()
    except Exception:
        traceback.print_exc()
    finally:
        os._exit(0)


def _redirect_output(log):
    # type: (str) -> None
    signal.signal(signal.SIGHUP, signal.SIG_IGN)
    os.chdir("/")
    os.umask(0o022)
    nothing = os.open(os.devnull, os.O_RDONLY)
    output = os.open(log, os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o600)
    for target, source in ((0, nothing), (1, output), (2, output)):
        os.dup2(source, target)
    os.write(output, "{0} process {1}\n".format(time.strftime("%Y-%m-%d %H:%M:%S"), os.getpid()).encode("ascii"))
