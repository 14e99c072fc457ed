# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Undoes a restore, by restoring the server that it has moved aside. undo_choice.py describes that as a backup.

The states (states.py) and the return after a failure are those of any restore. So the restored data is moved aside in
its turn, with all writes since. The difference is that the former data has no other copy: it is moved into place, and
a return moves it to where it was.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import copy
import os

from .._backup import manifest as manifests
from .._backup.contents import measure
from .._backup.meter import Meter
from .._container.backup import DESCRIPTION
from .._errors import FleetError
from .._host import duplicates, files, links
from .._host.paths import os_path, path_text
from .._host.store import make_dir, replace
from .._host.undo_points import UNDO, Points
from .._product_names import product_of
from .._runtime.layout import is_below
from .._swap.places import LOST_AND_FOUND, RESTORE_SUFFIX, Place, require_mounted
from . import history, listing, states
from .moved_files import MovedFiles, keep_point
from .preparation import shortage_of
from .restore import Restore
from .states import BEGUN, CLEARED, FILLED, KEPT, PREPARED, STARTING, UNFILLED
from .survey import Survey

try:
    from typing import Any, Dict, List  # noqa: F401 (read by type comments)

    from .configuration import Configuration  # noqa: F401
    from .host import Host  # noqa: F401
    from .record import Record  # noqa: F401
except ImportError:  # Python 2.7 on the node has no typing
    pass

UNSEEN_SECONDS = 30.0
"""How long a server without progress may take to respond, if it did not respond before the restore either."""


def _point_of(manifest, record):
    # type: (Dict[str, Any], Record) -> Dict[str, Any]
    return Points(record.state_dir, product_of(manifest["product"])).stopped_at(manifest[UNDO]["time"])


def is_undone(manifest, record):
    # type: (Dict[str, Any], Record) -> bool
    """Return whether an undo has ended. Unlike a restore, it is not repeated after the server has stopped."""
    return not record.is_unfinished() and bool(_point_of(manifest, record)["is_undone"])


class Undo(Restore):
    """One process's work on an undo. backup: the result of undo_choice.choose()."""

    subject = "undo"
    other_choice = "restore a backup"
    replaced_name = "restored"
    placed_name = "former"

    def __init__(self, backup, record, host, meter):
        # type: (Dict[str, Any], Record, Host, Meter) -> None
        super(Undo, self).__init__(backup, record, host, meter)
        self._point = _point_of(self.manifest, record)
        self._origin = self._point["suffix"]
        self._moved = MovedFiles(record, self._point)

    # Before the stop

    def check(self):
        # type: () -> None
        """Raise FleetError if the preparation would. Read-only."""
        self._plan()
        self.host.require_former(self._point["former"], self._moved.package(), self._moved.package_directory)

    def _plan(self):
        # type: () -> List[Place]
        """Return the places of the restore, and those that an upgrade has added since."""
        require_mounted(self._point["mounts"])
        places = [self._own_place(Place(**fields)) for fields in self._point["places"]]
        known = [place.live for place in places]
        added = [path for path in self.host.product.superseded_data() if not listing.is_covered(path, known)]
        untouched = [links.resolve(self.record.state_dir)] + known
        places += Survey({}, untouched, lambda _source: False).places(added)

        needs = []
        for place in places:
            place.require_movable()
            if not place.can_rename():
                current = measure(place.content(), Meter())
                former = measure([place.base + self._origin], Meter())
                needs.append((place.base + RESTORE_SUFFIX, current.length))
                needs.append((os.path.join(place.live, ""), former.length - current.on_disk))
        shortage = shortage_of(needs)
        if shortage:
            raise shortage
        return places

    def _own_place(self, place):
        # type: (Place) -> Place
        if links.resolve(place.live) != place.live:
            problem = "{0} has become a link since the restore".format(path_text(place.live))
            remedy = "stop the service, and move the data to that path or mount its disk there"
            raise FleetError(problem, remedy=remedy, reason="directory")
        is_inside = is_below(place.base, os.path.join(place.live, LOST_AND_FOUND))
        if is_inside and not self.host.product.ignores_strangers(place.source):
            place.base = place.live  # the restore could work inside only because it had nothing to move aside
        return place

    def _provide_copies(self, again):
        # type: (bool) -> None
        record = self.record
        is_prepared = record.is_about(self.backup) and record.has(PREPARED)
        if is_prepared and states.is_under_way(record):
            return
        self.check()
        places = [vars(place) for place in self._plan()]
        is_current = is_prepared and not record.has(BEGUN) and record["places"] == places
        if is_current and os.path.isdir(record.workspace):
            return
        keep_point(record)
        record.discard()
        record.save(done=[], notes=[], follows_unfinished=record.is_unfinished(), places=places, **self.backup)
        self._point = _point_of(self.manifest, record)
        self._moved = MovedFiles(record, self._point)
        try:
            history.announce_leftovers(record.state_dir, self.manifest, record.bases())
            self._fill_workspace()
        except Exception:
            record.discard()
            raise
        record.add(PREPARED)

    def _fill_workspace(self):
        # type: () -> None
        """Lay out the former configuration and package like the copy of a backup. They have their owners already."""
        workspace = self.record.workspace
        self.meter.begin("copying the former configuration and package")
        self.record.discard_copies()
        make_dir(os.path.join(workspace, manifests.PACKAGE))
        replace(os.path.join(workspace, manifests.ENTRIES), b"")
        for path in self._point["saved"]:
            duplicate = os.path.join(workspace, manifests.FILES + path)
            if os.path.lexists(self._moved.saved + path):
                make_dir(os.path.dirname(duplicate))
                files.copy_entry(self._moved.saved + path, duplicate)
        self.host.provide_former(self._point["former"], self._moved.package(), workspace)
        files.sync_tree(workspace)
        self.host.prepare(workspace)

    def _observe(self, directories):
        # type: (List[str]) -> Dict[str, Any]
        restored = super(Undo, self)._observe(directories)
        known = [entry["path"] for entry in restored["owners"]]
        for entry in self._point["former"]["owners"]:
            if entry["path"] not in known and os.path.isdir(entry["path"]):
                restored["owners"].append(dict(files.ownership(entry["path"]), below=entry["below"]))
        return restored

    # Forward

    def _origin_of(self, place):
        # type: (Place) -> str
        """Return the directory with a place's former data, or "" if it had none."""
        origin = place.base + self._origin
        return origin if self._moved.has(origin) else ""

    def _moved_links(self):
        # type: () -> List[str]
        """Return the paths at which the restore has put a link in the place of something else."""
        paths = [os_path(link) for link in sorted(self._point["manifest"]["links"])]
        return [path for path in paths if self._moved.has(path + self._origin)]

    def _bases(self):
        # type: () -> List[str]
        return self.record.bases() + self._moved_links()

    def _fill(self, place):
        # type: (Place) -> None
        if self._origin_of(place):
            links.make_dirs(place.directory, 0o755)
            place.fill(self._origin_of(place), self.record["suffix"])

    def _install(self, configuration):
        # type: (Configuration) -> None
        for path in self._moved_links():
            _exchange(path, path + self._origin, path + self.record["suffix"])
        super(Undo, self)._install(configuration)

    def _configure_service(self):
        # type: () -> None
        """Give the server what it had. Unlike a backup's files, its own need no adaptation."""
        for directory in self._point["former"]["owners"]:
            files.restore_owner(directory)
        self.host.product.restart_companions(self.record.note)
        self.host.restore_service(self._point["former"])

    def _missing_file(self):
        # type: () -> str
        for place in self.record.places():
            missing = self._moved.missing_in(place.directory, self._origin_of(place))
            if missing:
                return missing
        return ""

    def _discard_spare_data(self):
        # type: () -> None
        missing = self._missing_file()  # again, because the undo may have been interrupted since
        if missing:
            raise FleetError("{0} was removed or changed during the undo".format(missing))
        for place in filter(self._origin_of, self.record.places()):
            duplicates.remove(self._origin_of(place), place.directory)

    def _start_replaced(self):
        # type: () -> float
        if self._point["former"]["serves"]:
            return super(Undo, self)._start_replaced()
        # It was down, or its settings have given it another address than the backup knows.
        probe = copy.copy(self.host.node.probe)
        probe.timeout = min(probe.timeout, UNSEEN_SECONDS)
        try:
            return self._start(probe, "starting the service")
        except FleetError:
            if not self.host.stays_up():
                raise
        self.record.note("The server runs, but does not respond at {0}. Check that it serves".format(probe.url))
        return float(self.host.node.now())

    def _finish(self):
        # type: () -> None
        self._moved.forget()
        files.remove_file(os.path.join(self._moved.saved, DESCRIPTION))  # that container exists again
        duplicates.remove(self._moved.saved, os.sep)
        super(Undo, self)._finish()

    # After a failure

    def abandon(self):
        # type: () -> None
        """End an undo that has not started the former version, which lets a cluster serve again after a failure."""
        if not self._can_cancel():
            super(Undo, self).abandon()
            return
        self.record.save(failure={"msg": "The undo was canceled"}, failed_suffix=self._origin)
        self._return()

    def _can_cancel(self):
        # type: () -> bool
        """Return whether the node can still return to the restored server."""
        record = self.record
        has_restored_package = record.fields.get("former", {}).get("package_path")
        if not record.is_unfinished() or not has_restored_package:
            return False
        return not record.has(STARTING) and not record["follows_unfinished"]

    def _failed_suffix(self):
        # type: () -> str
        return str(self._origin)

    def _withdraw(self):
        # type: () -> None
        """Move the former data to where the restore had put it."""
        if not self.record.has(CLEARED):
            return
        activity = "moving the former data aside again"
        if not self.record.has(FILLED):
            self._step_in_places(UNFILLED, activity, self._remove_copied)
        self._step_in_places(KEPT, activity, lambda place: place.set_aside(self._origin))
        for path in self._moved_links():
            _exchange(path, path + self.record["suffix"], path + self._origin)
        if self.record.has(STARTING) and self._point["is_listed"]:
            self._moved.write_list()  # the server has changed its files

    def _remove_copied(self, place):
        # type: (Place) -> None
        """Remove what an interrupted fill has copied, so that no part of a file can pass for the whole."""
        for path in place.content():
            original = os.path.join(place.base + self._origin, os.path.relpath(path, place.directory))
            if os.path.lexists(original):
                duplicates.remove(path, original)

    def _remove_restored(self, place):
        # type: (Place) -> None
        place.vacate(self._origin if self.record.has(CLEARED) else self.record["suffix"])


def _exchange(path, incoming, outgoing):
    # type: (str, str, str) -> None
    """Move a path to outgoing, and incoming to that path. This can be repeated."""
    if not os.path.lexists(incoming):
        return
    if os.path.lexists(path):
        links.rename(path, outgoing)
    links.rename(incoming, path)
