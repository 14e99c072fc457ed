# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parses the migration's progress and errors from the log of InfluxDB 0.8.

The server marks a shard even if some series failed, and only the log has these errors. A shard that is migrated again
starts over, so its earlier errors are discarded. No line announces the end: the shards are migrated in descending
order, so the migration ends with the lowest one.

The migrator's own errors count for the current shard at once. Errors from other sources count only when a later line of
the migrator shows that it was still running, and only if they come from the data path. So errors after the migrator's
last line are not seen. A log without any line of level INFO shows nothing.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import errno
import io
import os
import re

from ansible.module_utils.common.text.converters import to_text

from ... import _annotations as t  # noqa: F401
from ..._host.paths import list_dir, os_path, status, unreadable
from .storage import MARKER, OLD

LINE = re.compile(r"^\[[^\]]+\] \[(?P<level>[A-Z]+)\] \((?P<source>\S+)\) (?P<text>.*)$")
MIGRATOR = "migration.(*DataMigrator)"
DATA_PATH = re.compile(
    r"migration\.|cluster\.\(\*WriteBuffer\)|datastore\.\(\*ShardDatastore\)|\bwal\.|\)\.(AddShards|CreateShards):"
)
"""The sources that read old shards, or create and write new ones. The migrator logs its own rejected writes."""
ERROR_LEVELS = ("EROR", "CRIT")
SERVER_STARTED = "Starting Influx Server"
MIGRATION_STARTED = "Starting Migration"
SHARD = re.compile(r"^(?:Migrating|(?P<skipped>Already migrated)) (?P<shard>\S+?)(?:\. Skipping)?$")
FINISHED_DATABASE = re.compile(r"^Done migrating (.*) for shard$")
FATAL_ERRORS = ("Migration error getting shard", "Error migrating database", "Problem writing migration marker")
"""Prefixes of the errors that leave a shard unmarked."""
ROTATED = re.compile(r"\.[0-9]{3}$")
DAY = 86400
"""A migration is assumed to write its first marker within so many seconds."""

_PendingError = collections.namedtuple("_PendingError", ["line", "is_data_path"])
"""An error from another source than the migrator, which no later line has yet placed within the migration."""
_RotatedFile = collections.namedtuple("_RotatedFile", ["modified", "path"])


class Attempt(object):
    """The latest migration of one shard.

    databases: those that were finished. If it is empty, nothing was migrated.
    errors: the lines of its errors. unrelated counts the errors of clients meanwhile.
    given_up: one of the errors has left the shard unmarked.
    """

    def __init__(self):
        # type: () -> None
        self.databases = set()  # type: set[str]
        self.errors = []  # type: list[str]
        self.unrelated = 0
        self.given_up = False


class Run(object):
    """A migration by the running server process.

    last: the shard that it has reached, or None. errors: those of no shard, such as an unreadable directory.
    """

    def __init__(self):
        # type: () -> None
        self.last = None  # type: t.Optional[str]
        self.errors = []  # type: list[str]


class MigrationLog(object):
    """Reads a log incrementally.

    is_usable: it has a line of level INFO. begun: how many migrations it shows.
    run: the latest migration, or None if none began since the server started.
    attempts: by shard id, across all migrations.
    """

    def __init__(self, path):
        # type: (str) -> None
        self.path = path
        self.exists = False
        self.is_usable = False
        self.begun = 0
        self.run = None  # type: t.Optional[Run]
        self.attempts = {}  # type: dict[str, Attempt]
        self._position = 0
        self._current = None  # type: t.Optional[Attempt]
        self._pending_errors = []  # type: list[_PendingError]

    def update(self):
        # type: () -> None
        """Read the complete lines that are new. A missing file is no error."""
        try:
            with io.open(os_path(self.path), "rb") as stream:
                self.exists = True
                size = stream.seek(0, os.SEEK_END)
                if size < self._position:
                    # A file that has shrunk was replaced.
                    self._position = 0
                stream.seek(self._position)
                for line in stream:
                    if not line.endswith(b"\n"):
                        break
                    self._position += len(line)
                    self._read_line(to_text(line, errors="surrogate_or_replace").rstrip())
        except EnvironmentError as error:
            if error.errno != errno.ENOENT:
                raise unreadable(self.path, error)

    def is_running(self, marks):
        # type: (dict[str, bool]) -> t.Optional[bool]
        """Return whether the migration is running, or None if the log does not show it."""
        if not self.is_usable:
            return None
        return not self.has_ended(marks)

    def has_ended(self, marks):
        # type: (dict[str, bool]) -> bool
        """Return whether no migration began, or it finished the lowest shard, or it failed before the first.

        marks: whether each 0.7 shard on disk is marked.
        """
        run = self.run
        if run is None or not marks:
            return True
        if run.last is None:
            return bool(run.errors)
        lowest = min(marks)
        if run.last != lowest:
            return run.last < lowest
        if self._current is None:  # the lowest shard was skipped
            return True
        return self._current.given_up or marks[lowest]

    def _read_line(self, line):
        # type: (str) -> None
        match = LINE.match(line)
        if not match:
            return
        level, source, text = match.group("level", "source", "text")
        if level == "INFO":
            self.is_usable = True

        if text.startswith(SERVER_STARTED):
            self.run = None
            self._current = None
        elif text == MIGRATION_STARTED:
            self.begun += 1
            self.run = Run()
            self._current = None
        elif self.run is None:
            return
        elif MIGRATOR in source:
            self._assign_pending_errors()
            if level in ERROR_LEVELS:
                self._record_error(self.run, text, line)
            else:
                self._record_progress(self.run, source, text)
        elif level in ERROR_LEVELS:
            self._pending_errors.append(_PendingError(line, is_data_path=bool(DATA_PATH.search(source))))

    def _assign_pending_errors(self):
        # type: () -> None
        """Count the pending errors for the current shard, or drop them if there is none."""
        if self._current:
            for error in self._pending_errors:
                if error.is_data_path:
                    self._current.errors.append(error.line)
                else:
                    self._current.unrelated += 1
        self._pending_errors = []

    def _record_error(self, run, text, line):
        # type: (Run, str, str) -> None
        """Record an error of the migrator for the current shard, or without one for the run."""
        if self._current is None:
            run.errors.append(line)
            return
        self._current.errors.append(line)
        if text.startswith(FATAL_ERRORS):
            self._current.given_up = True

    def _record_progress(self, run, source, text):
        # type: (Run, str, str) -> None
        """Record a line of the migrator that begins or skips a shard, or finishes a database."""
        shard = SHARD.match(text)
        if shard and ").migrateDir:" in source:
            run.last = shard.group("shard")
            if shard.group("skipped"):
                self._current = None
            else:
                self._current = Attempt()
                self.attempts[run.last] = self._current
            return

        database = FINISHED_DATABASE.match(text)
        if database and self._current:
            self._current.databases.add(database.group(1))


class RotatingLog(MigrationLog):
    """The log and its rotated files. At midnight the server renames it to PATH.001 or the next free number.

    Files that end more than a day before the first marker (without one, before the log's last change) are skipped.
    """

    def __init__(self, path, data_dir):
        # type: (str, str) -> None
        super(RotatingLog, self).__init__(path)
        self._since = _earliest_modification(path, data_dir) - DAY
        self._already_read = set()  # type: set[_RotatedFile]

    def update(self):
        # type: () -> None
        """Read the rest of each rotated file, then the current one."""
        current_path = self.path
        for rotated in self._unread_rotated_files():
            # After a rotation, the position that was reached applies to the first of these files.
            self.path = rotated.path
            super(RotatingLog, self).update()
            self._position = 0
            self._already_read.add(rotated)
        self.path = current_path
        super(RotatingLog, self).update()

    def _unread_rotated_files(self):
        # type: () -> list[_RotatedFile]
        """Return the rotated files that are recent enough and were not read yet, oldest first."""
        directory, log_name = os.path.split(os_path(self.path))
        recent = set()
        for name in list_dir(directory):
            if not name.startswith(log_name) or not ROTATED.match(name[len(log_name) :]):
                continue
            path = os.path.join(directory, name)
            file_status = status(path, True)
            if file_status and file_status.st_mtime >= self._since:
                recent.add(_RotatedFile(file_status.st_mtime, path))
        return sorted(recent - self._already_read)


def _earliest_modification(log_path, data_dir):
    # type: (str, str) -> float
    """Return the earliest Unix time at which the log or a marker was last written, or 0 if there is none of them."""
    paths = [os_path(log_path)]
    directory = os.path.join(os_path(data_dir), "db", OLD)
    for name in list_dir(directory):
        shard = os.path.join(directory, name)
        if os.path.isdir(shard):
            paths.append(os.path.join(shard, MARKER))

    statuses = [status(path, True) for path in paths]
    times = [file_status.st_mtime for file_status in statuses if file_status]
    return min(times) if times else 0
