# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Gives a server's files to the user of another image, and back."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import stat

from .._host import links
from .._host.store import read_json, write_json

try:
    from typing import Any, Iterator, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

FIRST_LOGIN_UID = 1000
"""The directory around the data is the server's home, unless it is a person's."""


class Ownership(object):
    """record: a file for the two accounts, and for the files that had another owner. It is written before the first change."""

    def __init__(self, layout, directories, record):
        # type: (Any, List[str], str) -> None
        self._layout = layout
        self._directories = list(filter(os.path.isdir, directories))
        self._record = record

    def _entries(self, all_parents=True):
        # type: (bool) -> Iterator[Tuple[str, List[int]]]
        """Yield a safe path and the owner of each file, and of its parents in the mount: all, or those that the server needs."""
        for directory in self._directories:
            top, parent = self._layout.mount_of(directory)["source"], directory
            while parent != top:
                parent = os.path.dirname(parent)
                info = os.stat(parent)
                is_home = parent == os.path.dirname(directory) and info.st_uid < FIRST_LOGIN_UID
                if all_parents or is_home or not info.st_mode & stat.S_IXOTH:
                    yield parent, _owner(parent)
            with links.inside(links.resolve(directory)) as safe:
                for path in links.tree(safe):
                    yield path, _owner(path)

    def prepare(self, old, new):
        # type: (List[int], List[int]) -> None
        """Write the record while the server runs. If it removes a file meanwhile, give() does that."""
        try:
            self._save(old, new)
        except EnvironmentError:
            return

    def _save(self, old, new):
        # type: (List[int], List[int]) -> bool
        if not os.path.exists(self._record) and old != new and new[0]:
            others = {_name(path): owner for path, owner in self._entries() if owner != old}
            write_json(self._record, {"old": old, "new": new, "others": others}, durable=True)
        return os.path.exists(self._record)

    def give(self, old, new):
        # type: (List[int], List[int]) -> None
        for path, owner in self._entries(all_parents=False) if self._save(old, new) else ():
            if owner != new:
                os.lchown(path, *new)

    def give_back(self):
        # type: () -> None
        saved = read_json(self._record)
        for path, owner in self._entries() if saved else ():
            if owner == saved["new"]:
                os.lchown(path, *saved["others"].get(_name(path), saved["old"]))


def _name(path):
    # type: (str) -> str
    directory, name = os.path.split(path)
    return os.path.join(os.readlink(directory), name) if directory.startswith(links.DESCRIPTORS) else path


def unwritable(layout, old, new):
    # type: (Any, List[int], List[int]) -> List[str]
    """Return the mounted directories that only the old account can write to."""

    def can_write(account, path):
        # type: (List[int], str) -> bool
        uid, gid = _owner(path)
        return not account[0] or bool(
            os.stat(path).st_mode & (0o200 if uid == account[0] else 0o020 if gid == account[1] else 0o002)
        )

    paths = [
        one["source"]
        for one in layout.mounts
        if one["is_writable"] and not one["problem"] and os.path.isdir(one["source"])
    ]
    return [path for path in paths if can_write(old, path) and not can_write(new, path)]


def _owner(path):
    # type: (str) -> List[int]
    info = os.lstat(path)
    return [info.st_uid, info.st_gid]
