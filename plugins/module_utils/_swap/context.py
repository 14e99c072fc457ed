# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What an upgrade and a rollback share: the product's packages, its files, and the stop and start of its service.

The product is one package, or two conflicting ones if the new version has another name (the successor). Displaced
packages are others whose files conflict with the new version. Nothing here replays a journal: every result comes from
the request, the backup and the node as it is now.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .. import _annotations as t  # noqa: F401
from .._host import files
from .._host.paths import move_matches_aside, os_path
from .._packages.deb import uncompressed
from .._packages.package_manager import Installed
from .backup import Backup  # noqa: F401
from .conffiles import ConffileGuard
from .control import Control
from .data import NO_SNAPSHOTS, DataChange, Snapshots  # noqa: F401
from .hooks import Hooks  # noqa: F401
from .request import RESTORED, FileSpec, Node, Observation, Package, Request, wanted_properties  # noqa: F401
from .service_state import ServiceState
from .starting import Starting  # noqa: F401


class Context(Control):
    """The request, node and backup of one swap, and the product's data changes in their order."""

    def __init__(self, request, node, backup, data_changes, snapshots=NO_SNAPSHOTS, hooks=None):
        # type: (Request, Node, Backup, t.Sequence[DataChange], Snapshots, t.Optional[Hooks]) -> None
        super(Context, self).__init__(node, hooks)
        self.request = request
        self.backup = backup
        self.service_state = ServiceState(request, node, backup)
        self.conffiles = ConffileGuard(node.packages, backup.directory)
        self.data_changes = data_changes
        self.snapshots = snapshots
        self.is_resumed = False  # an earlier run of this swap left the node between the two versions
        self._has_snapshot = False  # of the last stop
        # By a package's path, the copy that is installed in its place.
        self.uncompressed_packages = {}  # type: dict[str, str]
        self._uncompressed_dir = backup.directory + ".package"

    def observe(self):
        # type: () -> Observation
        """Return the node's current state."""
        service = self.node.service.state()
        are_files_placed = not self.files_to_place()
        return Observation(
            installed=self.installed(),
            are_files_placed=are_files_placed,
            service=service,
            process=self.server_process(service),
            response=self.node.probe.request(),
            old_response=self.node.old_probe.request(),
        )

    # Packages

    def _product_names(self):
        # type: () -> list[str]
        """Return the name of the product's package; if the new package has another one, the new and the old name."""
        before = self.backup.before()
        candidates = [before.get("successor")]
        for package in (self.request.package, self.request.rollback_package):
            if package:
                candidates.append(package.name)
        candidates.append(before.get("package", {}).get("name"))

        names = []  # type: list[str]
        for name in candidates:
            if name and name not in names:
                names.append(name)
        return names or [""]

    def package_name(self):
        # type: () -> str
        """Return the name under which the product is installed, or else that of the new package."""
        names = self._product_names()
        if len(names) > 1:
            for name in names:
                if self.node.packages.installed(name).version:
                    return name
        return names[0]

    def package_names(self):
        # type: () -> list[str]
        """Return the names of the product's package and of the displaced ones."""
        names = self._product_names()
        displaced = self.displaced_packages() or self.request.displaced
        return names + [package.name for package in displaced]

    def installed(self):
        # type: () -> Installed
        """Return the installed version of the product."""
        return self.node.packages.installed(self.package_name())

    def old_version(self):
        # type: () -> str
        """Return the old package version, or "" if it is unknown."""
        recorded = self.backup.before().get("package", {}).get("version", "")
        if recorded:
            return recorded
        if self.request.rollback_package:
            return self.request.rollback_package.version
        return ""

    def has_old_package(self, observed):
        # type: (Observation) -> bool
        """Return whether the old version is fully installed."""
        return observed.installed == Installed(self.old_version(), intact=True)

    def has_new_package(self, observed):
        # type: (Observation) -> bool
        """Return whether the new version is fully installed."""
        return observed.installed == Installed(self.request.package.version, intact=True)

    def displaced_packages(self):
        # type: () -> list[Package]
        """Return the packages that the new version displaces, as recorded before any change."""
        return [Package(**recorded) for recorded in self.backup.before().get("displaced", [])]

    def missing_packages(self):
        # type: () -> list[Package]
        """Return the displaced packages that are not fully installed."""
        missing = []
        for package in self.displaced_packages():
            if self.node.packages.installed(package.name) != Installed(package.version, intact=True):
                missing.append(package)
        return missing

    def needs_package_manager(self, observed):
        # type: (Observation) -> bool
        """Return whether the swap needs the package manager. A node that only lacks its start must not wait for it."""
        if self.request.state == RESTORED:
            return not self.has_old_package(observed) or bool(self.missing_packages())
        return not self.has_new_package(observed) or bool(observed.service.running)

    def uncompress_package(self, observed):
        # type: (Observation) -> None
        """Provide an uncompressed copy of the package, if its installation would otherwise take more downtime."""
        request = self.request
        package = request.rollback_package if request.state == RESTORED else request.package
        is_installed_in_downtime = request.stop_first and request.serving and observed.service.running
        if package and is_installed_in_downtime:
            self.uncompressed_packages = {package.path: uncompressed.prepare(package.path, self._uncompressed_dir)}

    def discard_uncompressed(self):
        # type: () -> None
        uncompressed.discard(self._uncompressed_dir)

    def install(self, paths):
        # type: (list[str]) -> bool
        """Install packages while the service is held. Return whether that started a service that we had stopped.

        The hold lets the packages' scripts run an init script. A service that they start is stopped again.
        """
        self.node.service.hold()
        self._remove_other_name(paths)
        self.node.packages.install(*[self.uncompressed_packages.get(path, path) for path in paths])
        return self.stop_again()

    def _remove_other_name(self, paths):
        # type: (list[str]) -> None
        """If the product has two package names and one is about to be installed, remove the other: they conflict."""
        names = set(self._product_names())
        if len(names) == 1:
            return
        arriving = names.intersection(self.node.packages.fields(path).name for path in paths)
        if arriving:
            self.node.packages.remove(sorted(names - arriving))

    # Files

    def files_to_place(self):
        # type: () -> list[FileSpec]
        """Return the upgrade's files that are not in place."""
        placed_earlier = {}  # type: dict[str, str]
        if self.is_resumed:
            placed_earlier = self.backup.placed()
        due = []
        for spec in self.request.files:
            if self.is_placed(spec):
                continue
            # A file that was placed, and edited after the interruption, stays.
            if spec.dest in placed_earlier and self.backup.was_edited(spec.dest):
                continue
            due.append(spec)
        return due

    def files_to_restore(self):
        # type: () -> list[str]
        """Return the replaced files that a rollback takes from the backup.

        Left out are those that rollback_files replaces, those that were edited since the upgrade, and, once the new
        version has served, those below a path of preserve.
        """
        with_replacement = [spec.dest for spec in self.request.rollback_files]
        candidates = [dest for dest in self.backup.replaced_files() if dest not in with_replacement]
        # The backup of an earlier release does not know what was placed, but the request may.
        as_placed = []  # type: list[str]
        if not self.backup.tracks_edits():
            as_placed = [spec.dest for spec in self.request.files if self.is_placed(spec)]
        unedited = [dest for dest in candidates if dest in as_placed or not self.backup.was_edited(dest)]
        if not self.backup.has_served():
            return unedited
        return [dest for dest in unedited if not _is_within(dest, self.request.preserve)]

    def is_placed(self, spec):
        # type: (FileSpec) -> bool
        """Return whether a destination has the content of its source, and the requested owner and mode."""
        if not os.path.isfile(spec.dest) or not os.path.isfile(spec.src):
            return False
        current = files.properties(spec.dest)
        wanted = wanted_properties(spec, current)
        wanted["sha256"] = files.digest_of(spec.src)
        return current == wanted

    def place(self, spec):
        # type: (FileSpec) -> None
        """Replace a file. Unless the request says otherwise, it keeps its current owner and mode."""
        self.backup.save_unknown(spec.dest)
        former = files.ownership(spec.dest) if os.path.isfile(spec.dest) else self.backup.former(spec.dest)
        wanted = wanted_properties(spec, former)
        files.replace_file(spec.src, spec.dest, wanted["uid"], wanted["gid"], wanted["mode"])

    # Data

    def has_unfinished_data_change(self):
        # type: () -> bool
        return any(change.is_unfinished() for change in self.data_changes)

    def has_data_change_to_undo(self):
        # type: () -> bool
        return any(change.needs_undo() for change in self.data_changes)

    def move_new_files_aside(self):
        # type: () -> list[str]
        """Move aside the files that the old version would misread, and return their new paths."""
        moved = []  # type: list[str]
        for left in self.request.left_by_new:
            moved.extend(move_matches_aside(os_path(left["folder"]), left["pattern"]))
        return moved

    def prepare_snapshot(self):
        # type: () -> bool
        """Prepare the snapshot if the service still runs, and return whether that was done."""
        if self.snapshots is NO_SNAPSHOTS:
            return False
        # Once the service is down, as after some package scripts, preparing would only add to the downtime.
        if not self.node.service.state().running:
            return False
        self.snapshots.prepare()
        return True

    def take_snapshot(self):
        # type: () -> None
        """Complete the snapshot of the stopped service, once per stop. Call this before editing the server's files."""
        if not self._has_snapshot:
            self.snapshots.take()
            self._has_snapshot = True

    # The service

    def stop(self, before_stop=lambda: None, served_until=lambda _moment: None):
        # type: (t.Callable[[], None], t.Callable[[float], None]) -> None
        self._has_snapshot = False
        super(Context, self).stop(before_stop, served_until)

    def start(self):
        # type: () -> Starting
        """Take the snapshot and start the service, without waiting for it."""
        placed = [spec.dest for spec in self.request.files + self.request.rollback_files]
        self.relabel(placed + self.request.keep + self.request.preserve)
        self.take_snapshot()
        self._has_snapshot = False
        return super(Context, self).start()


def _is_within(path, parents):
    # type: (str, list[str]) -> bool
    """Return whether a path is one of the parents, or below one."""
    with_slash = os.path.join(path, "")
    return any(with_slash.startswith(os.path.join(parent, "")) for parent in parents)
