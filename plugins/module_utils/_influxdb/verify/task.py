# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The work on one shard or retention policy, which can pause after any step and continue in another process."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import time

from ... import _annotations as t  # noqa: F401
from ..formats import integrity

WORK_PER_SETUP = 2
"""A task that had to repeat much, such as reading the WAL, gets at least this many times as long for new work."""


class Paused(Exception):
    """The time of this call is over."""


class Task(object):
    """memo: what has been done, as JSON. A paused task starts again from the top, and skips what its memo has."""

    def __init__(self, path, memo, deadline, throttle):
        # type: (str, dict[str, t.Any], float, t.Any) -> None
        self.path = path
        self.memo = memo
        self._deadline = deadline
        self._throttle = throttle
        self._begun = time.time()
        self._has_stepped = False

    def step(self, size=0):
        # type: (int) -> None
        """Count bytes that were read, and raise Paused after the deadline. The first step never pauses."""
        self.memo["bytes"] = self.memo.get("bytes", 0) + size
        self._throttle.add(size)
        now = time.time()
        if not self._has_stepped:
            self._has_stepped = True
            setup_seconds = now - self._begun
            self._deadline = max(self._deadline, now + WORK_PER_SETUP * setup_seconds)
        elif now > self._deadline:
            raise Paused()

    def pace(self, size):
        # type: (int) -> None
        """Keep to the bandwidth for bytes that are no part of the task's progress. This never pauses."""
        self._throttle.add(size)

    def examine(self, source, whole):
        # type: (t.Any, bool) -> dict[str, t.Any]
        """Check a TSM file and return its manifest entry. Raises Damaged."""
        return integrity.examine(source, whole, self._file_state(source), self.step)

    def digest(self, source, whole):
        # type: (t.Any, bool) -> int
        """Return the checksum of a TSM file, as its manifest entry has it."""
        return int(source.digest(whole, self._file_state(source), self.step))

    def excerpt(self, source):
        # type: (t.Any) -> t.Optional[dict[str, t.Any]]
        """Return the number of series and the ranges of a file that was examined whole, if it has an excerpt."""
        excerpt = self._file_state(source).get("excerpt", {})
        if not excerpt.get("ranges"):
            return None
        return {"series": excerpt["series"], "ranges": excerpt["ranges"]}

    def long_strings(self, source):
        # type: (t.Any) -> list[str]
        """Return the fields that may have a long string in a file that was examined whole."""
        return list(self._file_state(source).get("long_strings", ()))

    def _file_state(self, source):
        # type: (t.Any) -> dict[str, t.Any]
        """Return the part of the memo that says how far a TSM file has been read."""
        # Hard links share a state, so each byte is read once. Any write to the file gives it a new one.
        identity = "{0.st_dev} {0.st_ino} {0.st_size} {0.st_ctime!r}".format(source.status)
        states = self.memo.setdefault("files", {})
        return states.setdefault(identity, {})
