# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Preserves configuration files across the installations of a swap.

conffiles/saved.json    by package: its version and configuration files before any change; absent in swaps of earlier versions
conffiles/NAME-N        copies of those files
conffiles/pending.json  an installation has begun, and its effects on them are not corrected yet
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .._host import files as tools
from .._host.store import make_dir, read_json, write_json
from .._packages import staging
from .._packages.conffiles import PADDING, has_digest, read_bytes
from .._packages.package_manager import LEFT_BESIDE, Installed

try:
    from typing import Any, Callable, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


class ConffileGuard(object):
    """Call save() once, then begin() and finish() around each installation. Each can be repeated after an interruption.

    packages: Dpkg or Rpm; directory: STATE_DIR/backup/ID/swap; names: the product's package and the displaced ones.
    """

    def __init__(self, packages, directory):
        # type: (Any, str) -> None
        self._packages = packages
        self._records = packages.conffiles()
        self._directory = os.path.join(directory, "conffiles")
        self._saved = os.path.join(self._directory, "saved.json")
        self._pending = os.path.join(self._directory, "pending.json")
        self._begun = False  # also true when pending.json could not be written
        self._stage = os.path.normpath(os.path.join(directory, os.pardir, os.pardir, os.pardir, "stage"))

    def save(self, names):
        # type: (List[str]) -> None
        """Copy the configuration files."""
        tools.remove_entry(self._directory)
        make_dir(self._directory)
        saved = {name: self._save_package(name) for name in self._intact(names)}
        tools.sync_tree(self._directory)
        write_json(self._saved, saved, durable=True)

    def begin(self, names):
        # type: (List[str]) -> None
        """Prepare for an installation or removal, which discards the edited files of a tainted record."""
        self._begun = True
        if not self.is_pending():
            if not os.path.exists(self._saved):
                self.save(names)
            write_json(self._pending, {name: [] for name in names}, durable=True)

    def protect(self, names, install):
        # type: (List[str], Callable[[List[str]], Any]) -> None
        """After the installation of a package that taints the record, rebuild it and install that instead."""
        for name in self._intact(names):
            if self._records.unprotected(name, self._stage):
                install([staging.rebuild(name, self._stage, self._packages.program, self._records)["path"]])

    def is_pending(self):
        # type: () -> bool
        return os.path.exists(self._pending)

    def finish(self, names, rollback):
        # type: (List[str], bool) -> None
        """Restore the user's files where the package manager installed its own."""
        if not (self._begun or self.is_pending()):
            return
        saved = read_json(self._saved)
        for name in self._intact(names):
            before = saved.get(name, {})
            same_version = rollback and self._packages.installed(name) == Installed(before.get("version"), True)
            self._restore_files(name, [one for one in before.get("files", []) if same_version or one["edited"]])
        tools.remove_file(self._pending)
        self._begun = False

    def _intact(self, names):
        # type: (List[str]) -> List[str]
        states = [(name, self._packages.installed(name)) for name in names]
        return [name for name, state in states if state.version and state.intact]

    def _save_package(self, name):
        # type: (str) -> Dict[str, Any]
        edited = self._records.edited(name, self._stage)
        files = []
        for number, one in enumerate(self._records.listed(name)):
            copy = "{0}-{1}".format(name, number) if os.path.lexists(one.location) else ""
            if copy:
                tools.copy_entry(one.location, os.path.join(self._directory, copy))
            files.append(
                {"path": one.path, "copy": copy, "edited": one in edited, "leftovers": _leftovers(one.location)}
            )
        return {"version": self._packages.installed(name).version, "files": files}

    def _restore_files(self, name, entries):
        # type: (str, List[Dict[str, Any]]) -> None
        """A file that differs from the packaged one is the user's, possibly edited after the upgrade, and stays."""
        current = {one.path: one for one in self._records.listed(name)}
        for entry in (one for one in entries if one["path"] in current):
            _path, location, digest = current[entry["path"]]
            copy = entry["copy"] and os.path.join(self._directory, entry["copy"])
            if has_digest(location, digest):
                _restore_file(copy, location)
            _remove_duplicates(location, entry["leftovers"])


def _restore_file(copy, location):
    # type: (str, str) -> None
    """An empty copy means that the file was deleted. A missing copy must not prevent a rollback."""
    if not copy:
        tools.remove_file(location)
    elif os.path.lexists(copy) and tools.tree_listing(copy) != tools.tree_listing(location):
        tools.mirror_entry(copy, location)


def _leftovers(location):
    # type: (str) -> List[str]
    candidates = {base + suffix for base in (location, os.path.realpath(location)) for suffix in LEFT_BESIDE}
    return sorted(path for path in candidates if os.path.isfile(path))


def _remove_duplicates(location, earlier):
    # type: (str, List[str]) -> None
    """Remove new .dpkg-dist, .rpmsave and similar files that only repeat the configuration file."""
    content = read_bytes(location) if os.path.isfile(location) else b""
    for path in _leftovers(location):
        if path not in earlier and read_bytes(path) in (content, content + PADDING):
            tools.remove_file(path)
