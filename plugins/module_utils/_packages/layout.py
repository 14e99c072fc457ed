# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keeps the symbolic links that an operator has put at a package's paths, typically to move data to another disk.

An installation resets a packaged link, and a removal deletes a link that stands for a packaged directory.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os

from .._host import files, links
from .._host.store import read_json, write_json

try:
    from typing import Any, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

LINK, DIRECTORY, FILE = "link", "directory", "file"
ASIDE = ".dbfleet-packaged"
"""Suffix of what a package has brought for the path of an operator's link."""

Change = collections.namedtuple("Change", ["path", "packaged", "found"])
"""A path whose type or link target is not the package's. packaged and found: LINK, DIRECTORY or FILE."""


def kind_of(path):
    # type: (str) -> str
    """Return the type of a path, or "" if it is missing."""
    return LINK if os.path.islink(path) else DIRECTORY if os.path.isdir(path) else FILE if os.path.exists(path) else ""


def is_kept(change, root=""):
    # type: (Change, str) -> bool
    """A link in place of a binary is not kept: the version would never change."""
    return change.found == LINK and not (change.packaged == FILE and os.access(root + change.path, os.X_OK))


class LinkGuard(object):
    """Call save() before a command of the package manager, and restore() after it or after a kill. record: a file for the time between."""

    def __init__(self, manager, record, root=""):
        # type: (Any, str, str) -> None
        self._manager, self._record, self._root = manager, record, root
        self._saved = {}  # type: Dict[str, Any]

    def save(self, names):
        # type: (List[str]) -> None
        self.restore()
        changes = [one for name in names for one in self._manager.changed_paths(name) if is_kept(one, self._root)]
        carried = [Change(path, one["packaged"], LINK) for path, one in read_json(self._record).items()]
        changes += [one for one in carried if one not in changes and os.path.islink(self._root + one.path)]
        self._saved = {
            one.path: dict(_describe(self._root + one.path), packages=names, packaged=one.packaged) for one in changes
        }
        if changes and self._record:
            try:
                write_json(self._record, self._saved, durable=True)
            except EnvironmentError:  # a full disk must not prevent a rollback
                return
        for one in changes:
            if one.packaged != DIRECTORY:
                self._manager.divert(one.path)

    def restore(self):
        # type: () -> None
        """After a removal, the paths stay on record, because the package that follows may have them too."""
        due = self._saved or {path: one for path, one in read_json(self._record).items() if "target" in one}
        for path, saved in sorted(due.items()):
            location = self._root + path
            was_diverted = self._manager.undivert(path)
            is_intact = was_diverted or any(
                one.path == path for name in saved["packages"] for one in self._manager.changed_paths(name)
            )
            if is_intact and os.path.islink(location):  # the operator may have changed it again since a kill
                saved = dict(_describe(location), to_file=saved["to_file"])
            if was_diverted or not (is_intact and os.path.islink(location)):
                _put_back(location, saved, was_diverted)
        self._saved = {}
        removed = [
            path
            for path, one in due.items()
            if not any(self._manager.installed(name).version for name in one["packages"])
        ]
        if removed and os.path.exists(self._record):
            write_json(self._record, {path: {"packaged": due[path]["packaged"]} for path in removed}, durable=True)
        elif due:
            files.remove_file(self._record)


def _describe(path):
    # type: (str) -> Dict[str, Any]
    info = os.lstat(path)
    return {"target": os.readlink(path), "uid": info.st_uid, "gid": info.st_gid, "to_file": os.path.isfile(path)}


def _put_back(path, saved, was_diverted):
    # type: (str, Dict[str, Any], bool) -> None
    """The link is always recreated, because on a dpkg system its time marks it as the operator's."""
    if saved["to_file"] and not os.path.exists(
        os.path.join(os.path.dirname(path), saved["target"])
    ):  # a file of the other version
        if was_diverted and os.path.lexists(path + ASIDE):
            links.rename(path + ASIDE, path)
        return
    links.make_dirs(os.path.dirname(path), 0o755)
    with links.inside(path) as safe:
        if was_diverted and kind_of(safe + ASIDE) in (LINK, FILE):
            os.unlink(safe + ASIDE)
        for directory in [one for one in (safe + ASIDE, safe) if kind_of(one) == DIRECTORY and not os.listdir(one)]:
            os.rmdir(directory)
        if kind_of(safe) == DIRECTORY:  # a server may have written to it
            os.rename(safe, "{0}{1}-{2}".format(safe, ASIDE, os.stat(safe).st_ino))
        files.remove_file(path + files.NEW)
        os.symlink(saved["target"], safe + files.NEW)
        os.lchown(safe + files.NEW, saved["uid"], saved["gid"])
        os.rename(safe + files.NEW, safe)
    files.sync_path(os.path.dirname(path))
