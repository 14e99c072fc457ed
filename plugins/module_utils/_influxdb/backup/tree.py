# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Clones a few directories, such as the two of a shard, as they were at one moment.

The files are linked or opened, and the sizes of the open ones are read until they are the same twice. If the directories
then still have the same files, all had those sizes at once. The server only appends to a file or replaces it, so the
copying can take its time. No flush, compaction or delete can come between the WAL, the TSM files, their tombstones and
the indexes.

A clone has each file under its full path, below a root that only this process uses.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import json
import os
import stat

from ... import _annotations as t  # noqa: F401
from ..._host.files import remove_entry
from ..._host.job import monotonic, wait_until
from ..._host.links import DESCRIPTORS
from ..._host.paths import list_dir, os_path, status, unless_removed
from ..._host.procfs import read_text
from ..snapshot import mirror
from . import files

MANIFEST = "MANIFEST"
"""Lists the files of a partition of a tsi1 index. Some versions rewrite it in place."""
SIZE_READINGS = 100

State = collections.namedtuple("State", ["inode", "size", "mtime"])
DIRECTORY = State(None, None, None)


class TreeClone(object):
    """omit(path): whether to leave out an entry. copy(stream, target, size): copies a file that is not immutable."""

    def __init__(self, tops, root, omit, copy):
        # type: (list[str], str, t.Callable[[str], bool], t.Callable[[t.Any, str, int], None]) -> None
        self._tops = tops
        self._root = root
        self._omit = omit
        self._copy = copy
        self._cloned = {}  # type: dict[str, State]
        self._held = {}  # type: dict[str, t.Any]

    def sync(self):
        # type: () -> None
        """Bring the clone to a moment after this call began. Only what has changed is transferred."""
        if self._listing() != self._cloned:
            files.repeat(self._try_sync, self._tops[0])

    def remove(self):
        # type: () -> None
        for path in list(self._cloned):
            self._remove(path)

    def release(self):
        # type: () -> None
        """Close the files that could not be linked."""
        for stream in self._held.values():
            stream.close()

    def _listing(self):
        # type: () -> dict[str, State]
        listing = {}
        pending = list(self._tops)
        while pending:
            path = pending.pop()
            info = None if self._omit(path) else status(path, follow=True)
            if info and stat.S_ISDIR(info.st_mode):
                listing[path] = DIRECTORY
                pending += [os.path.join(path, name) for name in list_dir(path)]
            elif info and stat.S_ISREG(info.st_mode):
                listing[path] = _state_of(info)
        return listing

    def _try_sync(self):
        # type: () -> bool
        streams = {}  # type: dict[str, t.Any]
        try:
            with unless_removed():
                self._pin(streams)
                states = _simultaneous_states(streams)
                if states is None or not self._has_same_files(states):
                    return False
                for path, state in states.items():
                    if state != self._cloned.get(path) or os.path.basename(path) == MANIFEST:
                        self._cloned[path] = state
                        self._copy(streams[path], self._root + path, state.size)
                return self._settle_indexes()
            return False
        finally:
            for stream in streams.values():
                stream.close()

    def _pin(self, streams):
        # type: (dict[str, t.Any]) -> None
        """Clone the directories and the immutable files, and open the other files."""
        listing = self._listing()
        for path in set(self._cloned).difference(listing):
            self._remove(path)
        for path, state in sorted(listing.items()):
            if state != DIRECTORY and not path.endswith(mirror.IMMUTABLE):
                streams[path] = files.open_live(path)
            elif state == self._cloned.get(path):
                continue
            elif state == DIRECTORY:
                files.make_directory(self._root + path, os.stat(path))
                self._cloned[path] = DIRECTORY
            else:
                self._link(path)

    def _link(self, path):
        # type: (str) -> None
        target = self._root + path
        self._remove(path)
        if not mirror.hard_link(path, target):
            # It is on another file system. An open file outlasts its removal too, and needs no space for a copy.
            self._held[path] = files.open_live(path)
            os.symlink(os.path.join(DESCRIPTORS, str(self._held[path].fileno())), target)
        self._cloned[path] = _state_of(os.stat(target))

    def _remove(self, path):
        # type: (str) -> None
        if self._cloned.pop(path, None):
            remove_entry(self._root + path)
        if path in self._held:
            self._held.pop(path).close()

    def _has_same_files(self, open_states):
        # type: (dict[str, State]) -> bool
        """Return whether the source has just the linked and open files, whose inodes cannot have been reused."""
        pinned = _inodes(self._cloned)
        pinned.update(_inodes(open_states))
        return _inodes(self._listing()) == pinned

    def _settle_indexes(self):
        # type: () -> bool
        """Remove the .tsi files that a compaction is still writing. Return False if a manifest was caught changing."""
        deadline = monotonic() + files.WRITE_SECONDS
        for manifest in [path for path in self._cloned if os.path.basename(path) == MANIFEST]:
            partition = os.path.dirname(manifest)
            present = set(list_dir(self._root + partition))
            listed = _listed_files(self._root + manifest)
            if listed is not None and present.issuperset(listed):
                for name in present.difference(listed):
                    if name.endswith(mirror.IMMUTABLE):
                        self._remove(os.path.join(partition, name))
            elif self._changes_before(manifest, deadline):  # otherwise the server's own index is damaged
                return False
        return True

    def _changes_before(self, path, deadline):
        # type: (str, float) -> bool
        def has_changed():
            # type: () -> bool
            return _state_of(os.stat(path)) != self._cloned[path] or read_text(path) != read_text(self._root + path)

        return bool(wait_until(has_changed, deadline - monotonic(), pause=files.PAUSE))


def _state_of(info):
    # type: (os.stat_result) -> State
    return State(info.st_ino, info.st_size, info.st_mtime)


def _inodes(states):
    # type: (dict[str, State]) -> dict[str, t.Optional[int]]
    return {path: state.inode for path, state in states.items()}


def _simultaneous_states(streams):
    # type: (dict[str, t.Any]) -> t.Optional[dict[str, State]]
    """Return the states that some open files all had at one moment, or None if they change too fast."""
    earlier = None
    for _reading in range(SIZE_READINGS):
        states = {path: _state_of(os.fstat(stream.fileno())) for path, stream in streams.items()}
        if states == earlier:
            return states
        earlier = states
    return None


def _listed_files(manifest):
    # type: (str) -> t.Optional[list[str]]
    """Return the names in a manifest, or None if it cannot be read."""
    try:
        return [os_path(name) for name in json.loads(read_text(manifest)).get("files") or ()]
    except (ValueError, AttributeError, TypeError):
        return None
