# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Gives a server's files to the user of another image, and back.

Before the first owner changes, a record on disk has both accounts and every file that had a third owner. It is never
overwritten, so a repeated or resumed change still returns to the original owners. In a rollback, only the files of
the new account change: each gets its recorded owner, or else the old account. Links inside the data are not followed.

Nothing changes if the accounts are the same, or if the new one is root, which can use any file.
An account is a list, [uid, gid], as it is stored.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import stat

from .. import _annotations as t  # noqa: F401
from .._host import links
from .._host.store import read_json, write_json
from .._runtime.layout import Layout  # noqa: F401

FIRST_LOGIN_UID = 1000
"""From this uid on, a user is a person and not a service."""


class Ownership(object):
    """directories: the server's, as host paths inside mounts. record: the path of the record."""

    def __init__(self, layout, directories, record):
        # type: (Layout, list[str], str) -> None
        self._layout = layout
        self._directories = [directory for directory in directories if os.path.isdir(directory)]
        self._record = record

    def prepare(self, old, new):
        # type: (list[int], list[int]) -> None
        """Try to write the record while the server still runs, so that this is no downtime."""
        try:
            self._write_record(old, new)
        except EnvironmentError:  # the server has removed a file meanwhile, and give() will write the record
            return

    def give(self, old, new):
        # type: (list[int], list[int]) -> None
        """Give the new account the directories, all that is in them, and the parents that the server needs."""
        self._write_record(old, new)
        if not os.path.exists(self._record):
            return
        for path in self._paths(all_parents=False):
            if _owner(path) != new:
                os.lchown(path, *new)

    def give_back(self):
        # type: () -> None
        """Undo give(), also for the files that the new account has created. Without a record, do nothing."""
        record = read_json(self._record)
        if not record:
            return
        for path in self._paths(all_parents=True):
            if _owner(path) == record["new"]:
                former = record["others"].get(_lasting_path(path), record["old"])
                os.lchown(path, *former)

    def _write_record(self, old, new):
        # type: (list[int], list[int]) -> None
        """Write the record, unless it exists or no owner has to change."""
        if os.path.exists(self._record) or old == new or _is_root(new):
            return
        others = {}
        for path in self._paths(all_parents=True):
            owner = _owner(path)
            if owner != old:
                others[_lasting_path(path)] = owner
        write_json(self._record, {"old": old, "new": new, "others": others}, durable=True)

    def _paths(self, all_parents):
        # type: (bool) -> t.Iterator[str]
        """Yield each directory's parents in its mount, and then its whole tree as paths that no link can redirect."""
        for directory in self._directories:
            for parent in self._parents(directory):
                if all_parents or _is_needed_parent(parent, directory):
                    yield parent
            with links.inside(links.resolve(directory)) as safe:
                for path in links.tree(safe):  # pylint: disable=unknown-option-value,use-yield-from
                    yield path

    def _parents(self, directory):
        # type: (str) -> t.Iterator[str]
        """Yield the parents of a directory, up to and including the source of its mount."""
        top = self._layout.mount_of(directory)["source"]
        parent = directory
        while parent != top:
            parent = os.path.dirname(parent)
            yield parent


def _is_needed_parent(parent, directory):
    # type: (str, str) -> bool
    """Return whether the server must own a parent of its directory: its home, or one that others cannot enter."""
    info = os.stat(parent)
    # The directory around the data is the server's home, unless it is a person's.
    is_home = parent == os.path.dirname(directory) and info.st_uid < FIRST_LOGIN_UID
    return is_home or not info.st_mode & stat.S_IXOTH


def _lasting_path(path):
    # type: (str) -> str
    """Return the ordinary path for one that leads through an open descriptor. Any other path stays as it is."""
    directory, name = os.path.split(path)
    if directory.startswith(links.DESCRIPTORS):
        return os.path.join(os.readlink(directory), name)
    return path


def unwritable(layout, old, new):
    # type: (Layout, list[int], list[int]) -> list[str]
    """Return the directories that the old account can write to and the new one cannot, among the mounts for data."""
    paths = []
    for mount in layout.mounts:
        source = mount["source"]
        if not mount["is_writable"] or mount["problem"] or not os.path.isdir(source):
            continue
        if _can_write(old, source) and not _can_write(new, source):
            paths.append(source)
    return paths


def _can_write(account, path):
    # type: (list[int], str) -> bool
    """Return whether a path's mode lets an account write. Further groups and ACLs are not considered."""
    if _is_root(account):
        return True
    uid, gid = account
    owner_uid, owner_gid = _owner(path)
    if uid == owner_uid:
        permission = stat.S_IWUSR
    elif gid == owner_gid:
        permission = stat.S_IWGRP
    else:
        permission = stat.S_IWOTH
    return bool(os.stat(path).st_mode & permission)


def _is_root(account):
    # type: (list[int]) -> bool
    uid, _gid = account
    return uid == 0


def _owner(path):
    # type: (str) -> list[int]
    info = os.lstat(path)
    return [info.st_uid, info.st_gid]
