# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parses the migration's progress and errors from the log of InfluxDB 0.8.

The server marks a shard even if some series failed, and only the log has these errors. No line announces the end. A shard that is
migrated again starts over, so its earlier errors are discarded.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import errno
import io
import os
import re

from ansible.module_utils.common.text.converters import to_text

from ..._host.paths import list_dir, os_path, status, unreadable
from .storage import MARKER, OLD

try:
    from typing import Any, Dict, List, Optional, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

LINE = re.compile(r"^\[[^\]]+\] \[(?P<level>[A-Z]+)\] \((?P<source>\S+)\) (?P<text>.*)$")
MIGRATOR = "migration.(*DataMigrator)"
DATA_PATH = re.compile(
    r"migration\.|cluster\.\(\*WriteBuffer\)|datastore\.\(\*ShardDatastore\)|\bwal\.|\)\.(AddShards|CreateShards):"
)
"""The sources that read old shards, or create and write new ones. The migrator logs its own rejected writes."""
FAILED = ("EROR", "CRIT")
STARTED = "Starting Influx Server"
BEGUN = "Starting Migration"
SHARD = re.compile(r"^(?:Migrating|(?P<skipped>Already migrated)) (?P<shard>\S+?)(?:\. Skipping)?$")
FINISHED_DATABASE = re.compile(r"^Done migrating (.*) for shard$")
FATAL_ERRORS = ("Migration error getting shard", "Error migrating database", "Problem writing migration marker")
"""Prefixes of the errors that leave a shard unmarked."""
ROTATED = re.compile(r"\.[0-9]{3}$")
DAY = 86400
"""Maximum seconds between the start of a migration and its first marker."""


class Attempt(object):
    """The latest migration of one shard. If databases is empty, nothing was migrated. unrelated counts the errors of clients."""

    def __init__(self):
        # type: () -> None
        self.databases = set()  # type: Set[str]
        self.errors = []  # type: List[str]
        self.unrelated = 0
        self.given_up = False


class Run(object):
    """A migration by the running server process.

    last: the latest shard, in descending order. errors: those of no shard, such as an unreadable directory.
    """

    def __init__(self):
        # type: () -> None
        self.last = None  # type: Optional[str]
        self.errors = []  # type: List[str]


class MigrationLog(object):
    """Reads a log incrementally. run is None if no migration began since the server started."""

    def __init__(self, path):
        # type: (str) -> None
        self.path = path
        self.exists = False
        self.is_usable = False
        self.begun = 0
        self.run = None  # type: Optional[Run]
        self.attempts = {}  # type: Dict[str, Attempt]
        self._position = 0
        self._current = None  # type: Optional[Attempt]
        self._held = []  # type: List[Tuple[bool, str]]

    def update(self):
        # type: () -> None
        """Read the new lines. A file that has shrunk was replaced."""
        try:
            with io.open(os_path(self.path), "rb") as stream:
                self.exists = True
                if stream.seek(0, 2) < self._position:
                    self._position = 0
                stream.seek(self._position)
                for line in stream:
                    if not line.endswith(b"\n"):
                        break
                    self._position += len(line)
                    self._read(to_text(line, errors="surrogate_or_replace").rstrip())
        except EnvironmentError as error:
            if error.errno != errno.ENOENT:
                raise unreadable(self.path, error)

    def is_running(self, marks):
        # type: (Dict[str, bool]) -> Optional[bool]
        """Return whether the migration is running, or None if the log does not show it."""
        if not self.is_usable:
            return None
        return not self.has_ended(marks)

    def has_ended(self, marks):
        # type: (Dict[str, bool]) -> bool
        """Return whether the migration finished the lowest shard or failed before the first."""
        run = self.run
        if run is None or not marks:
            return True
        if run.last is None:
            return bool(run.errors)
        lowest = min(marks)
        is_through = self._current is None or self._current.given_up or marks[lowest]
        return run.last < lowest or (run.last == lowest and is_through)

    def _read(self, line):
        # type: (str) -> None
        found = LINE.match(line)
        if not found:
            return
        self.is_usable = self.is_usable or found.group("level") == "INFO"
        if found.group("text").startswith(STARTED):
            self.run = self._current = None
        elif found.group("text") == BEGUN:
            self.begun += 1
            self.run, self._current = Run(), None
        elif self.run:
            self._follow(self.run, found, line)

    def _follow(self, run, found, line):
        # type: (Run, Any, str) -> None
        """Errors of the data path count once a later line shows that the migration was still running."""
        if MIGRATOR not in found.group("source"):
            if found.group("level") in FAILED:
                self._held.append((bool(DATA_PATH.search(found.group("source"))), line))
            return
        if self._current:
            self._current.errors += [held for counts, held in self._held if counts]
            self._current.unrelated += sum(not counts for counts, _line in self._held)
        self._held = []
        if found.group("level") in FAILED:
            self._fail(run, found.group("text"), line)
        else:
            self._step(run, found.group("source"), found.group("text"))

    def _fail(self, run, text, line):
        # type: (Run, str, str) -> None
        (self._current or run).errors.append(line)
        if self._current and text.startswith(FATAL_ERRORS):
            self._current.given_up = True

    def _step(self, run, source, text):
        # type: (Run, str, str) -> None
        shard = SHARD.match(text) if ").migrateDir:" in source else None
        database = FINISHED_DATABASE.match(text)
        if shard:
            run.last = shard.group("shard")
            self._current = None if shard.group("skipped") else Attempt()
            if self._current:
                self.attempts[run.last] = self._current
        elif database and self._current:
            self._current.databases.add(database.group(1))


class RotatingLog(MigrationLog):
    """The log and its rotated files. At midnight the server renames it to PATH.001 or the next free number.

    Files that end more than a day before the first marker (without one, before the last line) are skipped.
    """

    def __init__(self, path, data_dir):
        # type: (str, str) -> None
        super(RotatingLog, self).__init__(path)
        self._since = _first_marker(path, data_dir) - DAY
        self._done = set()  # type: Set[Tuple[float, str]]

    def update(self):
        # type: () -> None
        """Read the rest of each rotated file, then the current one."""
        current = self.path
        for one in self._rotated_files():
            self.path = one[1]
            super(RotatingLog, self).update()
            self._position = 0
            self._done.add(one)
        self.path = current
        super(RotatingLog, self).update()

    def _rotated_files(self):
        # type: () -> List[Tuple[float, str]]
        """Return modification time and path of the unread rotated files, oldest first."""
        directory, name = os.path.split(os_path(self.path))
        paths = [
            os.path.join(directory, one)
            for one in list_dir(directory)
            if one.startswith(name) and ROTATED.match(one[len(name) :])
        ]
        found = [(status(path, True), path) for path in paths]
        times = [(one.st_mtime, path) for one, path in found if one and one.st_mtime >= self._since]
        return sorted(set(times) - self._done)


def _first_marker(path, data_dir):
    # type: (str, str) -> float
    """Return the Unix time of the first marker, else of the log's last line, else 0."""
    directory = os.path.join(os_path(data_dir), "db", OLD)
    shards = [os.path.join(directory, name) for name in list_dir(directory)]
    paths = [os_path(path)] + [os.path.join(shard, MARKER) for shard in shards if os.path.isdir(shard)]
    return min([found.st_mtime for found in (status(one, True) for one in paths) if found] or [0])
