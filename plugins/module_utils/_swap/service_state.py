# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Preserves what package scripts overwrite: the operator's files, the unit, environment files, enablement and directory owners.

InfluxDB's scripts replace and enable the unit, and chown /var/lib/influxdb to influxdb. CouchDB's edit vm.args. The state is saved before
each installation, in either direction, so it includes what the operator changed since an earlier one.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .._host import files as tools
from .._host import links, procfs
from . import runtime
from .backup import Backup

try:
    from typing import Any, Dict, List  # noqa: F401 (read by type comments)

    from .request import Node, Request  # noqa: F401
except ImportError:  # Python 2.7 on the node has no typing
    pass


def _is_persistent(path):
    # type: (str) -> bool
    """Return whether a file survives a reboot. A killed run's own drop-ins are below /run."""
    return os.path.isfile(path) and not os.path.islink(path) and not path.startswith("/run/")


def _files_in(paths):
    # type: (List[str]) -> List[str]
    """Return the paths, with each directory replaced by the files below it."""
    below = [os.path.join(top, name) for path in paths for top, _directories, names in os.walk(path) for name in names]
    files = [path for path in below if os.path.isfile(path) and not path.endswith(tools.NEW)]
    return [path for path in paths if not os.path.isdir(path)] + files


def _was_edited_after_reboot(path, saved):
    # type: (str, Dict[str, Any]) -> bool
    """A reboot ends the package's scripts, and the service may have run for a long time since."""
    init = procfs.process(1)
    return bool(init and os.path.exists(path) and saved["taken"] < init.started < os.path.getmtime(path))


class ServiceState(object):
    """Call save() before an installation and restore() after it. Until then, the state is in installing/ of the backup."""

    def __init__(self, request, node, copies):
        # type: (Request, Node, Backup) -> None
        self.request = request
        self.node = node
        self.copies = copies
        self._saved = Backup(os.path.join(copies.directory, "installing"), copies.directory)

    def facts(self, package):
        # type: (str) -> Dict[str, Any]
        """Return the state to record. package is the installed package's name. A rollback need not repeat the upgrade's options."""
        before = self.copies.before()
        files = [path for path in self.node.service.files() if _is_persistent(path)]
        stayed = [entry["dest"] for entry in before.get("service", []) if entry["stays"]]
        named = self.request.directories + [entry["path"] for entry in before.get("folders", []) if entry["below"]]
        directories = sorted({links.resolve(path) for path in named if os.path.isdir(path)})
        above = {os.path.dirname(path) for path in directories} - set(directories)
        return {
            "enabled": self.node.service.enabled(),
            "service": [{"path": path, "stays": path in stayed or self._stays(path, package)} for path in files],
            "runtime": runtime.record([self.node.service.name, package], self.node.processes),
            "folders": [dict(tools.ownership(path), below=False) for path in sorted(above)]
            + [dict(tools.ownership(path), below=True) for path in directories],
        }

    def _stays(self, path, package):
        # type: (str, str) -> bool
        """Return whether a service file must be preserved: it was edited, or keep_unit is set."""
        if (
            self.copies.before().get("successor") and not self.node.packages.installed(package).version
        ):  # interrupted between the two
            return self.copies.former(path).get("stays", True) and path.startswith("/etc/")
        return self.request.keep_unit or not self.node.packages.brought(package, path)

    def save(self, package):
        # type: (str) -> None
        replaced = [entry["dest"] for entry in self.copies.before().get("files", [])]
        directories = [path for path in self.request.preserve if os.path.isdir(path)]
        parents = [tools.ownership(top) for path in directories for top, _directories, _names in os.walk(path)]
        facts = dict(self.facts(package), package=package, preserve=directories, parents=parents, taken=self.node.now())
        self._saved.take(sorted(set(replaced + _files_in(self.request.preserve))), [], facts)

    def is_pending(self):
        # type: () -> bool
        return bool(self._saved.before())

    def lost_files(self):
        # type: () -> List[str]
        """Return the packaged service files that the installation removed without a successor, as an rpm's %postun can."""
        gone = [
            one["dest"]
            for one in self._saved.before().get("service", [])
            if not one["stays"] and not os.path.exists(one["dest"])
        ]
        if gone:
            self.node.service.reload()
        names = {os.path.basename(path) for path in (self.node.service.files() if gone else ()) if os.path.exists(path)}
        return [path for path in gone if os.path.basename(path) not in names]

    def restore(self, back=False, fallback=False):
        # type: (bool, bool) -> List[str]
        """Undo the installation's changes and return the affected paths. back: the old package was installed.

        Without a saved state, the backup's is used if fallback is set, or if an earlier release began the swap. Once the new version has
        served, that state may be out of date.
        """
        if not self.is_pending():
            is_usable = (fallback or not self.copies.tracks_edits()) and not self.copies.served()
            return (
                self._restore_from(self.copies, self.copies.restore_service_files(include_packaged=back))
                if is_usable
                else []
            )
        saved = self._saved.before()
        for parent in [
            one for one in saved.get("parents", []) if not os.path.lexists(one["path"])
        ]:  # the other package lacks it
            links.make_dirs(parent["path"], 0o700)
            tools.restore_owner(dict(parent, below=False))
        self._saved.tidy()
        paths = [
            entry["dest"] for entry in saved["files"] + saved["service"] if entry.get("stays", True)
        ] + self.lost_files()
        changed = self._saved.restore_files([path for path in paths if not _was_edited_after_reboot(path, saved)])
        changed += self._remove_additions(saved)
        if back:
            changed += self.copies.restore_files([entry["dest"] for entry in saved["service"] if not entry["stays"]])
        changed = self._restore_from(self._saved, changed)
        self._saved.discard()
        return changed

    def _remove_additions(self, saved):
        # type: (Dict[str, Any]) -> List[str]
        """Remove the files that a script created in a preserved directory."""
        known = {entry["dest"] for entry in saved["files"]}
        added = [path for path in _files_in(saved["preserve"]) if path not in known and os.path.isfile(path)]
        added = [
            one
            for one in added
            if not (self.node.packages.brought(saved["package"], one) or _was_edited_after_reboot(one, saved))
        ]
        for path in added:
            self._saved.save_unknown(path)
            tools.remove_file(path)
        return added

    def _restore_from(self, source, changed):
        # type: (Backup, List[str]) -> List[str]
        before = source.before()
        changed = changed + [entry["path"] for entry in before.get("folders", []) if tools.restore_owner(entry)]
        changed += runtime.restore(before.get("runtime", []), self.node.processes)
        if before.get("enabled") is False and self.node.service.enabled():
            self.node.service.disable()
        elif before.get("enabled") and self.node.service.enabled() is False:
            self.node.service.enable()
        return changed
