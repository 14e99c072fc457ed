# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Preserves what package scripts overwrite: the operator's files, the service's files, enablement and directory owners.

InfluxDB's scripts replace and enable the unit, and chown /var/lib/influxdb to influxdb. CouchDB's edit vm.args. The
state is saved before each installation, in either direction, so it includes what the operator changed since an earlier
one. A service file that the operator has edited stays; one that is as packaged follows the package, unless keep_unit
is set.

An operator's edit between save() and restore() cannot be told from a script's, and is undone too; its content is kept
in replaced/ of the backup. The exception is an edit after a reboot, which no script can have made.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .. import _annotations as t  # noqa: F401
from .._host import files, links, procfs
from .._host.urls import masked_url
from . import runtime
from .backup import Backup
from .request import Node, Request  # noqa: F401

INIT_PID = 1


class ServiceState(object):
    """Call save() before an installation and restore() after it. Until then, the state is in installing/."""

    def __init__(self, request, node, backup):
        # type: (Request, Node, Backup) -> None
        self.request = request
        self.node = node
        self.backup = backup
        self._installing = Backup(os.path.join(backup.directory, "installing"), backup.directory)
        # By path, the digests of the packaged service files as this process has installed them.
        self._as_installed = {}  # type: dict[str, str]

    def is_pending(self):
        # type: () -> bool
        """Return whether a state was saved and is not restored yet."""
        return self._installing.exists()

    # Saving

    def save(self, package):
        # type: (str) -> None
        """Save the state, with the replaced files and those of preserve. package is the installed package's name."""
        replaced = self.backup.replaced_files()
        preserved_directories = [path for path in self.request.preserve if os.path.isdir(path)]
        parents = []
        for path in preserved_directories:
            for directory, _subdirectories, _names in os.walk(path):
                parents.append(files.ownership(directory))
        facts = self.facts(package)
        facts.update(package=package, preserve=preserved_directories, parents=parents, taken=self.node.now())
        dests = sorted(set(replaced + _files_in(self.request.preserve)))
        self._installing.take(dests, keep=[], facts=facts)

    def facts(self, package):
        # type: (str) -> dict[str, t.Any]
        """Return the state to record. package is the installed package's name.

        What the backup preserves is included, so a rollback need not repeat the upgrade's options.
        """
        service = self.node.service
        service_files = [path for path in service.files() if is_persistent(path)]
        stayed = [entry["dest"] for entry in self.backup.before().get("service", []) if entry["stays"]]
        data_directories = self._data_directories()
        return {
            "server": {"service": service.name, "url": masked_url(self.node.probe.url)},  # for a cleanup's check
            "enabled": service.enabled(),
            "service": [
                {"path": path, "stays": path in stayed or self._stays(path, package)} for path in service_files
            ],
            "runtime": runtime.record([service.name, package], self.node.processes),
            "folders": ownerships(data_directories),
        }

    def _data_directories(self):
        # type: () -> list[str]
        """Return the real paths of the data directories that the request or the backup names, and that exist."""
        recorded = [entry["path"] for entry in self.backup.before().get("folders", []) if entry["below"]]
        named = self.request.directories + recorded
        return sorted({links.resolve(path) for path in named if os.path.isdir(path)})

    def _stays(self, path, package):
        # type: (str, str) -> bool
        """Return whether a service file must be preserved: it was edited, or keep_unit is set."""
        # A repacked package may list outdated checksums. Its unit must not survive the rollback that it has caused.
        if path in self._as_installed and self._as_installed[path] == files.digest_of(path):
            return False
        if self.backup.successor() and not self.node.packages.installed(package).version:
            # Interrupted between the removal of one package and the installation of the other, so neither can tell.
            return self.backup.former(path).get("stays", True) and path.startswith("/etc/")
        return self.request.keep_unit or not self.node.packages.brought(package, path)

    # Restoring

    def lost_files(self):
        # type: () -> list[str]
        """Return the packaged service files that the installation removed, as an rpm's %postun can.

        A file is not lost if the service now has one of that name elsewhere.
        """
        packaged = _packaged_service_files(self._installing.before())
        gone = [path for path in packaged if not os.path.exists(path)]
        if not gone:
            return []
        self.node.service.reload()
        current_names = {os.path.basename(path) for path in self.node.service.files() if os.path.exists(path)}
        return [path for path in gone if os.path.basename(path) not in current_names]

    def restore(self, is_old_package=False, may_use_backup=False):
        # type: (bool, bool) -> list[str]
        """Undo the installation's changes, and return the affected paths.

        is_old_package: the old package was installed, so its packaged service files are restored too.
        may_use_backup: if no state was saved, use the one from before the upgrade.
        """
        if self.is_pending():
            return self._restore_saved_state(is_old_package)
        # An earlier release, whose backup does not track edits, saved no other state.
        if not may_use_backup and self.backup.tracks_edits():
            return []
        if self.backup.has_served():  # the state from before the upgrade may be out of date
            return []
        changed = self.backup.restore_service_files(include_packaged=is_old_package)
        changed += self._restore_directories(self.backup.before())
        restore_enablement(self.node.service, self.backup.before())
        return changed

    def _restore_saved_state(self, is_old_package):
        # type: (bool) -> list[str]
        saved = self._installing.before()
        _recreate_preserved_directories(saved)
        self._installing.restore_leftovers()

        paths = self._installing.replaced_files()
        paths += [entry["dest"] for entry in saved["service"] if entry["stays"]]
        paths += self.lost_files()
        unedited = [path for path in paths if not _was_edited_after_reboot(path, saved)]
        changed = self._installing.restore_files(unedited)
        changed += self._remove_additions(saved)
        if is_old_package:
            changed += self.backup.restore_files(_packaged_service_files(saved))
        changed += self._restore_directories(saved)
        restore_enablement(self.node.service, saved)
        packaged = filter(os.path.isfile, _packaged_service_files(saved))
        self._as_installed = {path: files.digest_of(path) for path in packaged}
        self._installing.discard()
        return changed

    def _remove_additions(self, saved):
        # type: (dict[str, t.Any]) -> list[str]
        """Remove the files that a script created in a preserved directory, and return them."""
        known = {entry["dest"] for entry in saved["files"]}
        added = []
        for path in _files_in(saved["preserve"]):
            if path in known or not os.path.isfile(path):
                continue
            if self.node.packages.brought(saved["package"], path) or _was_edited_after_reboot(path, saved):
                continue
            added.append(path)
        for path in added:
            self._installing.save_unknown(path)
            files.remove_file(path)
        return added

    def _restore_directories(self, state):
        # type: (dict[str, t.Any]) -> list[str]
        """Restore the owners of the data directories, and the runtime directories. Return the paths that changed."""
        changed = []
        for entry in state.get("folders", []):
            if files.restore_owner(entry):
                changed.append(entry["path"])
        return changed + runtime.restore(state.get("runtime", []), self.node.processes)


def restore_enablement(service, state):
    # type: (t.Any, dict[str, t.Any]) -> None
    """Enable or disable the service as it was. None stands for a state that is neither, and is left alone."""
    was_enabled = state.get("enabled")
    if was_enabled is False and service.enabled():
        service.disable()
    elif was_enabled and service.enabled() is False:
        service.enable()


def is_persistent(path):
    # type: (str) -> bool
    """Return whether a path is a regular file that survives a reboot. A killed run's own drop-ins are below /run."""
    return os.path.isfile(path) and not os.path.islink(path) and not path.startswith("/run/")


def _files_in(paths):
    # type: (list[str]) -> list[str]
    """Return the paths, with each directory replaced by the files and links below it, except our temporary ones."""
    expanded = [path for path in paths if not os.path.isdir(path)]
    for path in paths:
        for directory, subdirectories, names in os.walk(path):
            for name in subdirectories + names:
                child = os.path.join(directory, name)
                is_file_or_link = os.path.isfile(child) or os.path.islink(child)
                if is_file_or_link and not child.endswith(files.NEW):
                    expanded.append(child)
    return expanded


def ownerships(directories):
    # type: (list[str]) -> list[dict[str, t.Any]]
    """Return owner and mode of the directories' parents, then their own. below: the content is restored too."""
    parents = {os.path.dirname(path) for path in directories} - set(directories)
    entries = [dict(files.ownership(path), below=False) for path in sorted(parents)]
    entries += [dict(files.ownership(path), below=True) for path in directories]
    return entries


def _packaged_service_files(saved):
    # type: (dict[str, t.Any]) -> list[str]
    """Return the saved service files that follow the package."""
    return [entry["dest"] for entry in saved.get("service", []) if not entry["stays"]]


def _recreate_preserved_directories(saved):
    # type: (dict[str, t.Any]) -> None
    """Create the preserved directories that went with one package, and that the other lacks."""
    missing = [parent for parent in saved.get("parents", []) if not os.path.lexists(parent["path"])]
    for parent in missing:
        links.make_dirs(parent["path"], 0o700)
        files.restore_owner(dict(parent, below=False))


def _was_edited_after_reboot(path, saved):
    # type: (str, dict[str, t.Any]) -> bool
    """Return whether the node was rebooted after the state was saved, and the file modified after that."""
    # A reboot ends the package's scripts, and the service may have run for a long time since.
    init = procfs.process(INIT_PID)
    if not init or not os.path.exists(path):
        return False
    return bool(saved["taken"] < init.started < os.path.getmtime(path))
