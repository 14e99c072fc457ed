# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Preserves a package's configuration files across the installations of a swap.

conffiles/saved.json    by package: its version and configuration files before any change; earlier releases lack it
conffiles/NAME-N        copies of those files
conffiles/pending.json  an installation has begun, and its effects on them are not corrected yet

After an installation, a file that the user had edited or deleted is restored, but only if it now is exactly the
packaged one. Anything else is the user's, possibly edited after the upgrade, and stays. A rollback to the saved version
restores the unedited files too. A file that the installed package does not list is not touched.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .. import _annotations as t  # noqa: F401
from .._host import files
from .._host.store import make_dir, read_json, write_json
from .._packages import staging
from .._packages.conffiles import PADDING, has_digest, read_bytes
from .._packages.package_manager import LEFT_BESIDE, Installed


class ConffileGuard(object):
    """Call save() once, then begin() and finish() around each installation. Each can be repeated after an interruption.

    packages: Dpkg or Rpm; directory: STATE_DIR/backup/ID/swap; names: the product's package and the displaced ones.
    """

    def __init__(self, packages, directory):
        # type: (t.Any, str) -> None
        self._packages = packages
        self._records = packages.conffiles()
        self._directory = os.path.join(directory, "conffiles")
        self._saved = os.path.join(self._directory, "saved.json")
        self._pending = os.path.join(self._directory, "pending.json")
        self._has_begun = False  # also true when pending.json could not be written
        state_dir = os.path.join(directory, os.pardir, os.pardir, os.pardir)
        self._stage = os.path.normpath(os.path.join(state_dir, "stage"))

    def save(self, names):
        # type: (list[str]) -> None
        """Copy the configuration files."""
        files.remove_entry(self._directory)
        make_dir(self._directory)
        saved = {name: self._save_package(name) for name in self._fully_installed(names)}
        files.sync_tree(self._directory)
        write_json(self._saved, saved, durable=True)

    def begin(self, names):
        # type: (list[str]) -> None
        """Prepare for an installation or removal, which discards the edited files of a tainted record."""
        self._has_begun = True
        if self.is_pending():
            return
        if not os.path.exists(self._saved):
            self.save(names)
        write_json(self._pending, {name: [] for name in names}, durable=True)

    def protect(self, names, install):
        # type: (list[str], t.Callable[[list[str]], t.Any]) -> None
        """After the installation of a package that taints the record, rebuild it and install that instead."""
        for name in self._fully_installed(names):
            if self._records.unprotected(name, self._stage):
                rebuilt = staging.rebuild(name, self._stage, self._packages.program, self._records)
                install([rebuilt["path"]])

    def is_pending(self):
        # type: () -> bool
        """Return whether an installation has begun, and finish() has not completed."""
        return os.path.exists(self._pending)

    def finish(self, names, rollback):
        # type: (list[str], bool) -> None
        """Restore the user's files where the package manager installed its own."""
        if not self._has_begun and not self.is_pending():
            return
        saved = read_json(self._saved)
        for name in self._fully_installed(names):
            before = saved.get(name, {})
            entries = before.get("files", [])
            is_saved_version = rollback and self._packages.installed(name) == Installed(before.get("version"), True)
            if not is_saved_version:
                entries = [entry for entry in entries if entry["edited"]]
            self._restore_files(name, entries)
        files.remove_file(self._pending)
        self._has_begun = False

    def _fully_installed(self, names):
        # type: (list[str]) -> list[str]
        installed_names = []
        for name in names:
            installed = self._packages.installed(name)
            if installed.version and installed.intact:
                installed_names.append(name)
        return installed_names

    def _save_package(self, name):
        # type: (str) -> dict[str, t.Any]
        """Copy a package's configuration files, and return its part of saved.json."""
        edited = self._records.edited(name, self._stage)
        entries = []
        for number, conffile in enumerate(self._records.listed(name)):
            entry = {"path": conffile.path, "copy": "", "edited": conffile in edited}  # a deleted file has no copy
            if os.path.lexists(conffile.location):
                entry["copy"] = "{0}-{1}".format(name, number)
                files.copy_entry(conffile.location, os.path.join(self._directory, entry["copy"]))
            entry["leftovers"] = _leftovers(conffile.location)
            entries.append(entry)
        return {"version": self._packages.installed(name).version, "files": entries}

    def _restore_files(self, name, entries):
        # type: (str, list[dict[str, t.Any]]) -> None
        """Restore these entries where the installed package has put its own file."""
        listed = {conffile.path: conffile for conffile in self._records.listed(name)}
        for entry in entries:
            if entry["path"] not in listed:
                continue
            conffile = listed[entry["path"]]
            if has_digest(conffile.location, conffile.digest):
                self._restore_file(entry, conffile.location)
            _remove_duplicates(conffile.location, entry["leftovers"])

    def _restore_file(self, entry, location):
        # type: (dict[str, t.Any], str) -> None
        if not entry["copy"]:  # the user had deleted it
            files.remove_file(location)
            return
        copy = os.path.join(self._directory, entry["copy"])
        if not os.path.lexists(copy):  # a lost copy must not prevent a rollback
            return
        if files.tree_listing(copy) != files.tree_listing(location):
            files.mirror_entry(copy, location)


def _leftovers(location):
    # type: (str) -> list[str]
    """Return the files that a package manager has left beside a configuration file, or beside its link's target."""
    candidates = set()
    for base in (location, os.path.realpath(location)):
        for suffix in LEFT_BESIDE:
            candidates.add(base + suffix)
    return sorted(path for path in candidates if os.path.isfile(path))


def _remove_duplicates(location, earlier_leftovers):
    # type: (str, list[str]) -> None
    """Remove new .dpkg-dist, .rpmsave and similar files that only repeat the configuration file."""
    content = read_bytes(location) if os.path.isfile(location) else b""
    for path in _leftovers(location):
        if path not in earlier_leftovers and read_bytes(path) in (content, content + PADDING):
            files.remove_file(path)
