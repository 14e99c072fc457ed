# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keeps the symbolic links that an operator has put at a package's paths, typically to move data to another disk.

An installation resets a packaged link, and a removal deletes a link that stands for a packaged directory. So the links
are recorded before each command of the package manager, diverted where it can do that, and recreated afterwards. The
record lets a later process finish that after a kill. A directory that has appeared in a link's place is removed only if
it is empty, and otherwise renamed.

Not kept are a link in place of a packaged binary, a link to a file that has gone with the other version, and a file in
place of a packaged link. Only the paths that the package manager's changed_paths() reports are seen.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os

from .. import _annotations as t  # noqa: F401
from .._host import files, links
from .._host.store import read_json, write_json

LINK = "link"
DIRECTORY = "directory"
FILE = "file"

ASIDE = ".dbfleet-packaged"
"""Suffix of what a package has brought for the path of an operator's link."""

Change = collections.namedtuple("Change", ["path", "packaged", "found"])
"""A path whose type or link target is not the package's. packaged and found: LINK, DIRECTORY or FILE."""


def kind_of(path):
    # type: (str) -> str
    """Return the type of a path, or "" if it is missing."""
    if os.path.islink(path):
        return LINK
    if os.path.isdir(path):
        return DIRECTORY
    if os.path.exists(path):
        return FILE
    return ""


def is_kept(change, root=""):
    # type: (Change, str) -> bool
    """Return whether a change is a link that is kept across installations."""
    if change.found != LINK:
        return False
    # With a link in place of a binary, the version would never change.
    replaces_binary = change.packaged == FILE and os.access(root + change.path, os.X_OK)
    return not replaces_binary


class LinkGuard(object):
    """Call save() before a command of the package manager, and restore() after it or after a kill.

    record is a file for the time between, or "" for none. It has an entry for each path: packaged (the type in the
    package) and, until the link is restored, its target, uid, gid, to_file, and the packages of the command.
    """

    def __init__(self, manager, record, root=""):
        # type: (t.Any, str, str) -> None
        self._manager = manager
        self._record = record
        self._root = root
        self._saved = {}  # type: dict[str, t.Any]

    def save(self, names):
        # type: (list[str]) -> None
        """Record and divert the operator's links at the paths of these packages."""
        self.restore()
        changes = self._links_to_keep(names)
        self._saved = {
            change.path: dict(_describe(self._root + change.path), packages=names, packaged=change.packaged)
            for change in changes
        }
        if changes and self._record:
            try:
                write_json(self._record, self._saved, durable=True)
            except EnvironmentError:  # a full disk must not prevent a rollback
                return
        for change in changes:
            if change.packaged != DIRECTORY:
                self._manager.divert(change.path)

    def _links_to_keep(self, names):
        # type: (list[str]) -> list[Change]
        """Return the links at the paths of these packages, and at those of a package that was removed before."""
        changes = []  # type: list[Change]
        for name in names:
            changes += [change for change in self._manager.changed_paths(name) if is_kept(change, self._root)]
        for path, entry in read_json(self._record).items():
            carried = Change(path, entry["packaged"], LINK)
            if carried not in changes and os.path.islink(self._root + path):
                changes.append(carried)
        return changes

    def restore(self):
        # type: () -> None
        """Restore the saved links, or those that a killed process has recorded."""
        entries = self._saved
        if not entries:
            entries = {path: entry for path, entry in read_json(self._record).items() if "target" in entry}
        for path in sorted(entries):
            self._restore_link(path, entries[path])
        self._saved = {}

        # After a removal, the paths stay on record, because the package that follows may have them too.
        carried = {}
        for path, entry in entries.items():
            if not any(self._manager.installed(name).version for name in entry["packages"]):
                carried[path] = {"packaged": entry["packaged"]}
        if carried and os.path.exists(self._record):
            write_json(self._record, carried, durable=True)
        elif entries:
            files.remove_file(self._record)

    def _restore_link(self, path, entry):
        # type: (str, dict[str, t.Any]) -> None
        location = self._root + path
        was_diverted = self._manager.undivert(path)
        is_operators = was_diverted or self._differs_from_package(path, entry["packages"])
        if is_operators and os.path.islink(location):
            if not was_diverted:
                return
            # The operator may have changed it again since a kill.
            entry = dict(_describe(location), to_file=entry["to_file"])
        _recreate_link(location, entry, was_diverted)

    def _differs_from_package(self, path, names):
        # type: (str, list[str]) -> bool
        for name in names:
            if any(change.path == path for change in self._manager.changed_paths(name)):
                return True
        return False


def _describe(link):
    # type: (str) -> dict[str, t.Any]
    """Return a link's target and owner, and whether it leads to a regular file."""
    status = os.lstat(link)
    return {"target": os.readlink(link), "uid": status.st_uid, "gid": status.st_gid, "to_file": os.path.isfile(link)}


def _recreate_link(path, entry, was_diverted):
    # type: (str, dict[str, t.Any], bool) -> None
    """Create the link atomically, even over an equal one: on a dpkg system its time marks it as the operator's."""
    directory = os.path.dirname(path)
    if entry["to_file"] and not os.path.exists(os.path.join(directory, entry["target"])):
        # It led to a file of the other version, so what the package has brought takes its place.
        if was_diverted and os.path.lexists(path + ASIDE):
            links.rename(path + ASIDE, path)
        return

    links.make_dirs(directory, 0o755)
    with links.inside(path) as safe:
        _make_way(safe, was_diverted)
    files.replace_with_link(path, entry["target"], entry["uid"], entry["gid"])
    files.sync_path(directory)


def _make_way(path, was_diverted):
    # type: (str, bool) -> None
    """Remove what the package has brought for a link's path, and move a directory with content away from it."""
    if was_diverted and kind_of(path + ASIDE) in (LINK, FILE):
        os.unlink(path + ASIDE)
    for candidate in (path + ASIDE, path):
        if kind_of(candidate) == DIRECTORY and not os.listdir(candidate):
            os.rmdir(candidate)
    if kind_of(path) == DIRECTORY:  # a server may have written to it
        os.rename(path, "{0}{1}-{2}".format(path, ASIDE, os.stat(path).st_ino))
