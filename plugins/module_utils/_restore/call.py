# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""One call of node_restore: inspects the node, or starts or follows the detached job that changes it.

After the preparation, the job also holds the swap's lock. Before that, a mount that hangs must not prevent a rollback.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import copy
import os

from .. import _annotations as t  # noqa: F401
from .._backup.job import Job, patience_for
from .._backup.location import RESTORE_JOB
from .._backup.meter import Meter
from .._backup.records import Manifest  # noqa: F401
from .._backup.without_data import REBUILD, marked
from .._errors import FleetError, problem_of
from .._host import run_state, undo_points
from .._host.activity import io_mebibytes
from .._host.paths import list_dir, os_path, path_text
from .._host.undo_points import UNDO, Points
from .._product_names import product_of
from .._swap.journal import Store
from .._swap.lease import Lease
from .._swap.places import LOST_AND_FOUND
from . import choice, history, outlook, procedure, rebuild, relocation, restore, serving, states, undo, undo_choice
from .host import Host  # noqa: F401
from .moved_files import point_of
from .procedure import (
    Procedure,  # noqa: F401
    Work,
)
from .products.registry import PRODUCTS
from .record import Record
from .records import Backup, Earlier, Found, Unfinished  # noqa: F401

HOLDER = "restore"
"""In the swap's lock, in place of a swap's id."""


def _procedure_of(backup):
    # type: (Backup) -> Procedure
    if UNDO in backup["manifest"]:
        return undo.PROCEDURE
    if REBUILD in backup["manifest"]:
        return rebuild.PROCEDURE
    return restore.PROCEDURE


class Call(object):
    """options: those of node_restore. make_host(manifest, state_dir) returns a Host, and must import nothing."""

    def __init__(self, options, make_host):
        # type: (dict[str, t.Any], t.Callable[[Manifest, str], Host]) -> None
        self.options = options
        self.state_dir = os_path(options["state_dir"])
        self._make_host = make_host
        self._swap_lock = Store(self.state_dir, HOLDER).lock

    def _work_on(self, backup, record, meter):
        # type: (Backup, Record, Meter) -> Work
        return Work(backup, record, self._make_host(backup["manifest"], self.state_dir), meter, self.options)

    def _choose(self, record):
        # type: (Record) -> Backup
        undo_name = undo_choice.requested_name(self.options, self.state_dir)
        if undo_name:
            return undo_choice.choose(undo_name, self.options.get("product") or "", record)
        backup = choice.choose(self.options, record)
        backup["manifest"] = marked(backup["manifest"], bool(self.options.get("rebuild")))
        return backup

    def inspect(self):
        # type: () -> Found
        """Return the result of state=inspected, or that of check mode."""
        record = Record(self.state_dir)
        work = self._work_on(self._choose(record), record, Meter())
        found = _describe(work, self._earlier(work))
        if self.options["state"] == "inspected":
            found["undo_obstacle"] = _undo_obstacle(work, found)
            return found
        if self._is_done(work):
            return found
        if not self._swap_lock.is_free() and self._swap_lock.holder().get("id") != HOLDER:
            raise self._busy()
        if not record.is_resumed_by(work.backup):
            found["files"] = _procedure_of(work.backup).check(work)
        found["changed"] = True
        return found

    def outlook(self, check_mode):
        # type: (bool) -> dict[str, t.Any]
        """Return the result of state=predicted or state=reviewed."""
        record = Record(self.state_dir)
        work = self._work_on(self._choose(record), record, Meter())
        if self.options["state"] == "predicted":
            result = _procedure_of(work.backup).predict(work)
        else:
            result = outlook.review(work, check_mode)
        return {"changed": result.get("changed", False), "outlook": result}

    def _earlier(self, work):
        # type: (Work) -> Earlier
        is_drill = bool(self.options.get("drill"))
        return serving.finished_restore(work.backup, work.record, work.host, is_drill, self.options.get("accept") or [])

    def _is_done(self, work):
        # type: (Work) -> bool
        is_repeated = self.options["again"] and UNDO not in work.manifest
        return not is_repeated and _is_restored(work, self._earlier(work))

    def follow(self):
        # type: () -> dict[str, t.Any]
        """Return the job's result, or its progress with finished=false."""
        patience = patience_for(self.options["reconnect_timeout"])
        job = Job(self.options["state_dir"], RESTORE_JOB, self.options["bandwidth"], patience)
        result = job.follow(self.options["run"], lambda meter: dict(self.work(meter)), self.options["wait"])
        if not result.get("running"):
            return result
        # A copy between mounts and an installation show their progress only as I/O.
        mebibytes = io_mebibytes(self._swap_lock.holder().get("pid", os.getpid()))
        return {"finished": False, "progress": dict(result["progress"], mebibytes=mebibytes)}

    def work(self, meter):
        # type: (Meter) -> Found
        """Reach the requested state in this process."""
        record = Record(self.state_dir)
        if self.options["state"] != "absent":
            work = self._work_on(self._choose(record), record, meter)
        elif record.fields and not record.has(states.STARTED):
            work = self._work_on(record.backup(), record, meter)
        else:
            return {"changed": False, "finished": True}
        if self._is_done(work):
            return _describe(work, self._earlier(work))
        self._require_ready(work)

        before = (copy.deepcopy(record.fields), record.is_unfinished())
        host = work.host
        try:
            host.node.service.adopt(os.getpid())
            self._reach(work, self.options["state"])
        finally:
            host.node.service.release()
            host.node.packages.lock.release()
            self._swap_lock.release()
        found = _describe(work, serving.finished_restore(work.backup, record, host, work.is_drill, accept=[]))
        found["changed"] = before != (record.fields, record.is_unfinished())
        if record.is_finished():  # this spares the controller a call
            found["review"] = outlook.review(work, check_mode=False)
        return found

    def _require_ready(self, work):
        # type: (Work) -> None
        is_rebuilding = REBUILD in work.manifest and work.record.is_unfinished()
        if self.options["state"] in rebuild.PROCEDURE.sequel and not is_rebuilding:
            problem = "The state {state} needs a rebuild that has begun".format(**self.options)
            raise FleetError(problem, remedy="set rebuild, and reach the state started first", reason="unfinished")
        if not self._swap_lock.is_free():
            raise self._busy()
        if self.options["state"] != "absent" and not work.record.is_unfinished():
            relocation.require_vacant(work.manifest, work.host)

    def _reach(self, work, state):
        # type: (Work, str) -> None
        record = work.record
        chosen = _procedure_of(work.backup)
        if state == "absent":
            procedure.abandon(work, chosen)
            return
        if record.is_unfinished() and record.fields:
            unfinished = Work(record.backup(), record, work.host, work.meter, self.options)
            procedure.settle(unfinished, _procedure_of(unfinished.backup))
        work.run(chosen.preparation)
        if state != states.PREPARED:
            self._exclude_swaps()
            procedure.reach(work, chosen, state)

    def _exclude_swaps(self):
        # type: () -> None
        if not self._swap_lock.take({"id": HOLDER, "state": self.options["state"], "pid": os.getpid()}):
            raise self._busy()
        Lease(self.state_dir).end()

    def _busy(self):
        # type: () -> FleetError
        holder = self._swap_lock.holder()
        problem = "The change {0} is running on the node, as process {1}".format(holder.get("id"), holder.get("pid"))
        return FleetError(problem, remedy="wait until it has ended, and repeat the restore", reason="busy")


def _is_restored(work, earlier):
    # type: (Work, Earlier) -> bool
    if UNDO in work.manifest:  # unlike a restore, it is never repeated
        return not work.record.is_unfinished() and bool(point_of(work.manifest, work.record)["is_undone"])
    return serving.is_restored(earlier)


def _undo_obstacle(work, found):
    # type: (Work, Found) -> str
    """Return why a restore that began now could not be undone, or ""."""
    manifest = work.manifest
    if UNDO in manifest or work.record.is_unfinished() or found["restored"] or manifest["product"] not in PRODUCTS:
        return ""
    current = found["current"]
    paths = list(work.host.product.data.values()) + work.host.product.superseded_data()
    has_data = any(os.path.isfile(path) or set(list_dir(path)) - {LOST_AND_FOUND} for path in paths)
    if undo_points.is_empty(current, manifest, has_data):
        return undo_points.NO_DATA
    if not current["package"]:
        return undo_points.NOT_INSTALLED
    try:
        work.host.require_keepable(current)
    except (FleetError, EnvironmentError) as error:
        return problem_of(error)
    return ""


def _unfinished(record):
    # type: (Record) -> Unfinished
    marker = run_state.unfinished_restore(record.state_dir)  # type: t.Any
    if not marker:
        return {}
    unfinished = marker  # type: Unfinished
    unfinished.pop("handed_down", None)
    # Never "started": until the marker is removed, a started node still needs the call for that state.
    reached = [state for state in (states.PREPARED, states.STOPPED, states.REPLACED) if record.has(state)]
    unfinished["state"] = reached[-1] if reached else ""
    if record.fields.get("is_drill"):
        unfinished["is_drill"] = True
    return unfinished


def _describe(work, earlier):
    # type: (Work, Earlier) -> Found
    manifest = work.manifest
    record = work.record
    paths = [os_path(path) for path in sorted(manifest["data"].values()) + manifest["configuration"]]
    current = work.host.current()
    current["paths"] = [
        path_text(path) for path in paths + work.host.product.superseded_data() if os.path.lexists(path)
    ]
    current["has_rollback"] = history.has_rollback(record.state_dir, manifest)
    own = {}  # type: t.Mapping[str, t.Any]
    if record.is_about(work.backup):
        own = record.fields
    found = {
        "changed": False,
        "finished": True,
        "current": current,
        "machine": manifest.get(relocation.MACHINE, {}),
        "unfinished": _unfinished(record),
        "restored": _is_restored(work, earlier),
        "earlier": earlier,
        "undo": Points(record.state_dir, product_of(manifest["product"])).offers(),
        "aside": own.get("aside", []),
        "notes": own.get("notes", []),
        "downtime": own.get("downtime"),
        "stopped_at": own.get("stopped_at"),
    }  # type: Found
    found.update(work.backup)  # type: ignore[typeddict-item]
    return found
