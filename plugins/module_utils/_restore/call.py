# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""One call of node_restore: inspects the node, or starts or follows the detached job that changes it.

After the preparation, the job also holds the swap's lock. Before that, a mount that hangs must not prevent a rollback.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import time

from .._backup.job import Job, bounded, is_full, patience_for
from .._backup.location import RESTORE_JOB
from .._backup.meter import Meter
from .._backup.without_data import REBUILD, marked
from .._errors import FleetError, problem_of
from .._host import run_state, undo_points
from .._host.activity import io_mebibytes
from .._host.paths import list_dir, os_path, path_text
from .._host.undo_points import UNDO, Points
from .._product_names import COUCHDB, product_of
from .._swap.journal import Store
from .._swap.lease import Lease
from .._swap.places import LOST_AND_FOUND
from . import history, member_files, relocation, states, undo_choice
from .choice import KEYS, choose
from .file_survey import survey_files
from .outlook.outlook import Outlook
from .outlook.server_files import BackupFiles
from .preparation import Preparation
from .products import PRODUCTS
from .rebuild import Rebuild
from .record import Record
from .restore import Restore
from .serving import finished_restore, is_restored
from .states import PREPARED, REBUILD_STATES, STARTED
from .undo import Undo, is_undone

try:
    from typing import Any, Callable, Dict, List  # noqa: F401 (read by type comments)

    from .host import Host  # noqa: F401
except ImportError:  # Python 2.7 on the node has no typing
    pass

CHECK_SECONDS = 600
HOLDER = "restore"
"""In the swap's lock, in place of a swap's id."""
LASTING_OPTIONS = {"keep_expired": "keeps_expired", "drill": "is_drill"}
"""The record's field for each."""


class Call(object):
    """options: those of node_restore. make_host(manifest, state_dir) returns a Host, and must import nothing."""

    def __init__(self, options, make_host):
        # type: (Dict[str, Any], Callable[[Dict[str, Any], str], Host]) -> None
        self.options = options
        self.state_dir = os_path(options["state_dir"])
        self._make_host = make_host
        self._is_drill = bool(options.get("drill"))
        self._accept = options.get("accept") or []
        self._swap_lock = Store(self.state_dir, HOLDER).lock

    def inspect(self):
        # type: () -> Dict[str, Any]
        """Return the result of state=inspected, or that of check mode."""
        record = Record(self.state_dir)
        state = self.options["state"]
        if state == "absent":
            return {"changed": _can_abandon(record), "finished": True}
        backup = self._choose(record)
        host = self._make_host(backup["manifest"], self.state_dir)
        result = _describe(backup, record, host, self._is_drill, self._accept)
        if state == "inspected":
            result["undo_obstacle"] = _undo_obstacle(backup["manifest"], record, host, result)
            result["restarted"] = False
            return result
        if self._is_done(backup, record, host):
            return result
        if not self._swap_lock.is_free() and self._swap_lock.holder().get("id") != HOLDER:
            raise self._busy()

        def check():
            # type: () -> Dict[str, Any]
            found = survey_files(os_path(backup["path"]), backup["manifest"])
            if relocation.GIVEN_PACKAGE not in backup["manifest"]:  # that one is not on the node yet
                host.require_installable(os_path(backup["path"]))
            Preparation(backup, record, host).plan()
            if REBUILD in backup["manifest"]:
                member_files.editable(BackupFiles(backup["manifest"], os_path(backup["path"])))
            return found

        is_resumed = states.is_resumed(record, backup)
        if not is_resumed and UNDO in backup["manifest"]:
            Undo(backup, record, host, Meter()).check()
        elif not is_resumed:
            relocation.require_vacant(backup["manifest"], host)
            result["files"] = bounded(check, backup["directory"], CHECK_SECONDS)
        return dict(result, changed=True)

    def outlook(self, check_mode):
        # type: (bool) -> Dict[str, Any]
        """Return the result of state=predicted or state=reviewed."""
        record = Record(self.state_dir)
        backup = choose(self.options, record)
        if self.options.get("rebuild"):
            return bounded(lambda: self._rebuild_outlook(backup), backup["directory"], CHECK_SECONDS)
        outlook = Outlook(backup, record, self._make_host(backup["manifest"], self.state_dir))
        credentials = self.options["credentials"] or {}
        if self.options["state"] == "predicted":
            return {"changed": False, "outlook": outlook.predict(credentials)}
        review = outlook.review(credentials, self.options["keep_expired"], check_mode)
        return {"changed": review.pop("changed", False), "outlook": review}

    def _rebuild_outlook(self, backup):
        # type: (Dict[str, Any]) -> Dict[str, Any]
        files = BackupFiles(backup["manifest"], os_path(backup["path"]))
        return {"changed": False, "outlook": {"cookie": member_files.try_cookie(files, self.options["peers"])}}

    def _choose(self, record):
        # type: (Record) -> Dict[str, Any]
        undo_name = undo_choice.requested_name(self.options, self.state_dir)
        if undo_name:
            return undo_choice.choose(undo_name, self.options.get("product") or "", record)
        backup = choose(self.options, record)
        return dict(backup, manifest=marked(backup["manifest"], bool(self.options.get("rebuild"))))

    def _is_done(self, backup, record, host):
        # type: (Dict[str, Any], Record, Host) -> bool
        is_repeated = self.options["again"] and UNDO not in backup["manifest"]
        if is_repeated:
            return False
        return _is_restored(backup, record, finished_restore(backup, record, host, self._is_drill, self._accept))

    def follow(self):
        # type: () -> Dict[str, Any]
        """Return the job's result, or its progress with finished=false."""
        patience = patience_for(self.options["reconnect_timeout"])
        job = Job(self.options["state_dir"], RESTORE_JOB, self.options["bandwidth"], patience)
        try:
            result = job.follow(self.options["run"], self.work, self.options["wait"])
        except EnvironmentError as error:
            if not is_full(error):
                raise
            problem = "The disk of {0} is full".format(self.options["state_dir"])
            raise FleetError(problem, remedy="free some space, and repeat the restore", reason="space")
        if not result.get("running"):
            return result
        # A copy between mounts and an installation show their progress only as I/O.
        mebibytes = io_mebibytes(self._swap_lock.holder().get("pid", os.getpid()))
        return {"finished": False, "progress": dict(result["progress"], mebibytes=mebibytes)}

    def work(self, meter):
        # type: (Meter) -> Dict[str, Any]
        """Reach the requested state in this process."""
        record = Record(self.state_dir)
        if self.options["state"] != "absent":
            backup = self._choose(record)
        elif _can_abandon(record):
            backup = {key: record[key] for key in KEYS}
        else:
            return {"changed": False, "finished": True}
        if REBUILD in backup["manifest"] and backup["manifest"]["product"] != COUCHDB:
            raise FleetError("Only a member of a CouchDB cluster can be rebuilt", reason="format")
        if backup["manifest"]["product"] not in PRODUCTS:
            problem = "node_restore cannot restore a backup of {product}".format(**backup["manifest"])
            raise FleetError(problem, remedy="use the playbook dbfleet.upgrade.restore", reason="format")
        host = self._make_host(backup["manifest"], self.state_dir)
        if self._is_done(backup, record, host):
            return _describe(backup, record, host, self._is_drill, self._accept)

        is_rebuilding = REBUILD in backup["manifest"] and record.is_unfinished()
        if self.options["state"] in REBUILD_STATES and not is_rebuilding:
            problem = "The state {state} needs a rebuild that has begun".format(**self.options)
            raise FleetError(problem, remedy="set rebuild, and reach the state started first", reason="unfinished")
        if not self._swap_lock.is_free():
            raise self._busy()
        if self.options["state"] != "absent" and not record.is_unfinished():
            relocation.require_vacant(backup["manifest"], host)
        began = time.time()
        before = (record.fields, record.is_unfinished())
        try:
            host.node.service.adopt(os.getpid())
            restore = self._work_on(backup, record, host, meter)
            if self.options["state"] == "absent":
                restore.abandon()
            else:
                self._prepare(restore, record)
            if self.options["state"] not in ("absent", PREPARED):
                self._exclude_swaps()
                restore.reach(self.options["state"])
        finally:
            host.node.service.release()
            host.node.packages.lock.release()
            self._swap_lock.release()
        changed = before != (record.fields, record.is_unfinished())
        described = _describe(backup, record, host, record.fields.get("is_drill", False), accept=[])
        return dict(described, changed=changed, seconds=round(time.time() - began, 2))

    def _work_on(self, backup, record, host, meter):
        # type: (Dict[str, Any], Record, Host, Meter) -> Restore
        if UNDO in backup["manifest"]:
            return Undo(backup, record, host, meter)
        if REBUILD in backup["manifest"]:
            return Rebuild(backup, record, host, meter, self.options.get("credentials") or {}, self._accept)
        return Restore(backup, record, host, meter)

    def _prepare(self, restore, record):
        # type: (Restore, Record) -> None
        """Prepare the restore. One that has begun with one of LASTING_OPTIONS ends with it, also in a call without."""
        chosen = {}
        for option, field in LASTING_OPTIONS.items():
            has_begun_so = record.is_unfinished() and record.fields.get(field)
            chosen[field] = bool(self.options.get(option) or has_begun_so)
            if UNDO in restore.manifest:  # the server gets back what it had
                chosen[field] = False
        restore.prepare(self.options["again"])
        if any(value != record.fields.get(field, False) for field, value in chosen.items()):
            record.save(**chosen)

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


def _can_abandon(record):
    # type: (Record) -> bool
    return bool(record.fields) and not record.has(STARTED)


def _is_restored(backup, record, finished):
    # type: (Dict[str, Any], Record, Dict[str, Any]) -> bool
    if UNDO in backup["manifest"]:
        return is_undone(backup["manifest"], record)
    return is_restored(finished)


def _undo_obstacle(manifest, record, host, described):
    # type: (Dict[str, Any], Record, Host, Dict[str, Any]) -> str
    """Return why a restore that began now could not be undone, or ""."""
    if UNDO in manifest or record.is_unfinished() or described["restored"] or manifest["product"] not in PRODUCTS:
        return ""
    current = described["current"]
    if undo_points.is_empty(current, manifest, _has_data(manifest, host)):
        return undo_points.NO_DATA
    if not current["package"]:
        return undo_points.NOT_INSTALLED
    try:
        host.require_keepable(current)
    except (FleetError, EnvironmentError) as error:
        return problem_of(error)
    return ""


def _has_data(manifest, host):
    # type: (Dict[str, Any], Host) -> bool
    paths = [os_path(path) for path in manifest["data"].values()] + host.product.superseded_data()
    return any(os.path.isfile(path) or set(list_dir(path)) - {LOST_AND_FOUND} for path in paths)


def _describe(backup, record, host, is_drill, accept):
    # type: (Dict[str, Any], Record, Host, bool, List[str]) -> Dict[str, Any]
    manifest = backup["manifest"]
    paths = [os_path(path) for path in sorted(manifest["data"].values()) + manifest["configuration"]]
    existing = [path_text(path) for path in paths + host.product.superseded_data() if os.path.lexists(path)]
    unfinished = run_state.unfinished_restore(record.state_dir) or {}
    if unfinished:
        unfinished.pop("handed_down", None)
        unfinished["state"] = states.reported_state(record)
        if record.fields.get("is_drill"):
            unfinished["is_drill"] = True
    has_rollback = history.has_rollback(record.state_dir, manifest)
    own = {}  # type: Dict[str, Any]
    if record.is_about(backup):
        own = record.fields
    earlier = finished_restore(backup, record, host, is_drill, accept)
    return dict(
        backup,
        changed=False,
        finished=True,
        current=dict(host.current(), paths=existing, has_rollback=has_rollback),
        machine=manifest.get(relocation.MACHINE, {}),
        unfinished=unfinished,
        restored=_is_restored(backup, record, earlier),
        earlier=earlier,
        undo=Points(record.state_dir, product_of(manifest["product"])).offers(),
        aside=own.get("aside", []),
        notes=own.get("notes", []),
        downtime=own.get("downtime"),
        stopped_at=own.get("stopped_at"),
        bytes=manifest["allocated_bytes"],
        seconds=0.0,
    )
