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


class Ownership(object):
    """record: a file for the two accounts, and for the files that had another owner. It is written before the first change."""

    def __init__(self, layout, directories, record):
        # type: (Any, List[str], str) -> None
        self._layout = layout
        self._directories = list(filter(os.path.isdir, directories))
        self._record = record

    def _entries(self):
        # type: () -> Iterator[Tuple[str, str, List[int]]]
        """Yield a safe path, the name and the owner of each file, and of the parents in the mount that others cannot enter."""
        for directory in self._directories:
            top, parent = self._layout.mount_of(directory)["source"], directory
            while parent != top:
                parent = os.path.dirname(parent)
                if not os.stat(parent).st_mode & stat.S_IXOTH:
                    yield parent, parent, _owner(parent)
            with links.inside(links.resolve(directory)) as safe:
                for path in links.tree(safe):
                    yield path, os.path.join(os.readlink(os.path.dirname(path)), os.path.basename(path)), _owner(path)

    def give(self, old, new):
        # type: (List[int], List[int]) -> None
        if not os.path.exists(self._record):
            if old == new or not new[0]:
                return
            others = {name: owner for _path, name, owner in self._entries() if owner != old}
            write_json(self._record, {"old": old, "new": new, "others": others}, durable=True)
        for path, _name, owner in self._entries():
            if owner != new:
                os.lchown(path, *new)

    def give_back(self):
        # type: () -> None
        saved = read_json(self._record)
        for path, name, owner in self._entries() if saved else ():
            if owner == saved["new"]:
                os.lchown(path, *saved["others"].get(name, saved["old"]))


def _owner(path):
    # type: (str) -> List[int]
    info = os.lstat(path)
    return [info.st_uid, info.st_gid]
