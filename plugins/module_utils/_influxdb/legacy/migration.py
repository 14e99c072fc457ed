# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs and verifies InfluxDB 0.8's migration of the 0.7 shards.

The server responds with 202 and works in the background. It marks every shard that it visits, even after errors or without a raft
directory, so a marker counts only together with the log. The only way to query the status is to start another migration, which skips
marked shards.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from ansible.module_utils.common.text.converters import to_native, to_text

from ..._errors import FleetError, name_list
from ..._host.progress import speed
from ..._text import plural
from .client import ARGUMENTS, STILL_0_7, parse_version
from .forecast import expected_errors, read_indexes
from .log import RotatingLog
from .storage import STORAGE_ARGUMENTS, Storage

try:
    from typing import Any, Callable, Dict, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

OPTIONS = dict(
    dict(ARGUMENTS, **STORAGE_ARGUMENTS),
    pause={"type": "str", "default": "100ms"},
    start={"type": "bool", "default": True},
    limit={"type": "float"},
    stall_timeout={"type": "float", "default": 86400},  # the server reports no progress within a shard
    interval={"type": "float", "default": 1.0},
    databases={"type": "list", "elements": "str", "default": []},
    skip_unmigratable={"type": "bool", "default": False},
    reconnect_timeout={"type": "int", "default": 300},
)

VERSIONS = ("0.8.0", "0.8.1", "0.8.2", "0.8.3")
START_LIMIT = 10.0
"""Seconds within which an accepted migration must appear in the log."""
SYNC_LIMIT, SYNC_PAUSE = 120.0, 0.1
SHOWN = 5

MICRO = re.compile(u"(?:u|\u00b5|\u03bc)(?:s|(?![a-z]))")
PAUSE = re.compile(u"^(?:0|(?:[0-9]+(?:\\.[0-9]*)?(?:ns|us|ms|s|m|h))+)$")

AGAIN = "remove the MIGRATED files of these shards and run again, which restores the old values that were deleted or overwritten since"
REMEDIES = {
    "unmarked": "fix the errors and run again; marked shards are skipped",
    "log-errors": "fix the errors. Then " + AGAIN,
    "raft-missing": (
        "stop the server, restore 0.7's raft directory from the backup, remove every MIGRATED file, start the server and run again"
    ),
    "log-missing": "set log_file to a complete log at level info. Only if there is none, " + AGAIN,
    "not-started": "check that log_file and data_dir are those of this server, then run again",
    "interrupted": "find out why the server restarted, then run again; marked shards are skipped",
    "limit": "run again to keep waiting, or raise the timeout, or lower pause",
}


def go_duration(text):
    # type: (str) -> str
    """Validate a Go duration. The vendor's guide uses the unit u, which the server rejects, so it becomes us."""
    found = MICRO.sub(u"us", to_text(text))
    if not PAUSE.match(found):
        raise FleetError(
            "pause is {0!r}".format(to_native(text)),
            "a Go duration: numbers with the units ns, us, ms, s, m and h, such as 0s, 100ms or 1m30s",
            "correct pause",
            reason="pause",
        )
    return to_native(found)


def timeout_error(waited, done, total):
    # type: (str, int, int) -> FleetError
    found = "Timed out after {0} with {1} of {2} migrated".format(waited, done, plural(total, "shard"))
    return _failure("limit", found, "a complete migration")


class Migration(object):
    """The migration of one node. Each cluster member migrates its own shards."""

    def __init__(self, client, params, clock, sleep):
        # type: (Any, Dict[str, Any], Callable[[], float], Callable[[float], Any]) -> None
        self._client = client
        self._pause = go_duration(params["pause"])
        self._may_start = params["start"]
        self._databases = params["databases"]
        self._skips_names = params.get("skip_unmigratable")
        self._interval = params["interval"]
        self._storage = Storage(params["data_dir"])
        self._clock = clock
        self._sleep = sleep
        self._began = clock()
        self._started = None  # type: Optional[bool]
        self._awaited = 0
        self._marks = self._storage.marks()
        self._marked_before = self._marked()
        self._bytes = {shard["id"]: shard["bytes"] for shard in self._storage.old_shards()}
        self._log = RotatingLog(params["log_file"], params["data_dir"])

    def ensure(self, limit, check_mode):
        # type: (float, bool) -> Dict[str, Any]
        """Migrate and verify every 0.7 shard within limit seconds. A failure includes the progress."""
        try:
            return self._ensure(limit, check_mode)
        except FleetError as error:
            error.facts = dict(self._result(self._started is not None), **error.facts)
            raise

    def _ensure(self, limit, check_mode):
        # type: (float, bool) -> Dict[str, Any]
        version = self._client.version()
        self._storage.require()
        if check_mode and parse_version(version)[:2] == (0, 7):
            self._refuse_raft()
            self._refuse_names()
            return dict(self._result(True), warnings=[STILL_0_7])
        if parse_version(version) > parse_version(VERSIONS[-1]) and not self._unmarked():
            return self._result(False)
        self._refuse_version(version)
        self._refuse_raft()
        self._log.update()
        if self._storage.is_verified():
            return self._result(False)
        due = bool(self._unmarked())
        if self._marks:
            self._refuse_log()
        if self._may_start or not due:
            self._verify()
        if due and self._may_start:
            self._refuse_names()
        if due and not check_mode:
            self.start()
            self.wait(limit)
            self._verify()
            self._await_writes()
            self._storage.record_verified()
        return dict(self._result(due), warnings=self._expiring())

    def _expiring(self):
        # type: () -> List[str]
        """0.7 kept everything. A limited retention may be intended, so it only warns."""
        words = u"The shard space {name} of {database} keeps data for {retentionPolicy}: older points are deleted after their migration"
        spaces = self._client.spaces() if self._marks else []
        return [to_native(words.format(**space)) for space in spaces if space["retentionPolicy"] not in ("", "inf")]

    def start(self):
        # type: () -> None
        """Start or join the migration. If starting is not allowed, the log shows whether one is running."""
        self._began = self._clock()
        if not self._may_start:
            self._started = False
            return
        begun, joined = self._log.begun, self._log.run is not None
        self._started = self._client.migrate(self._pause)
        self._awaited = begun if joined and not self._started else begun + 1

    def wait(self, limit):
        # type: (float) -> None
        """Wait until all shards are marked and the server is idle."""
        deadline = self._clock() + limit
        while not self._is_finished():
            left = deadline - self._clock()
            if left <= 0:
                raise timeout_error("{0:.0f} s".format(limit), len(self._marked()), len(self._marks))
            self._sleep(min(self._interval, left))

    def progress(self):
        # type: () -> Dict[str, Any]
        """Sizes are those at the beginning: the shards shrink a little while the server reads them."""
        marked = self._marked()
        done, before = (sum(self._bytes.get(name, 0) for name in names) for names in (marked, self._marked_before))
        total = sum(self._bytes.values())
        counted = {
            "shards_total": len(self._marks),
            "shards_done": len(marked),
            "bytes_total": total,
            "bytes_before": before,
            "bytes_done": done,
            "shard": self._log.run.last if self._log.run and self._unmarked() else None,
        }
        return dict(counted, **speed(before, done, total, self._clock() - self._began))

    # Progress

    def _is_finished(self):
        # type: () -> bool
        """Read the log first, so that every shard that it shows as finished already has its marker."""
        self._client.version()
        self._log.update()
        self._marks = self._storage.marks()
        if not self._unmarked():
            return self._is_idle()
        self._refuse_lost()
        return False

    def _await_writes(self):
        # type: () -> None
        """Migrated points are queued like any write. Busy clients can keep the queue from ever being empty."""
        deadline = self._clock() + SYNC_LIMIT
        while not self._client.is_in_sync() and self._clock() < deadline:
            self._sleep(SYNC_PAUSE)

    def _is_idle(self):
        # type: () -> bool
        idle = self._client.migrate(self._pause)  # type: bool
        self._log.update()
        return idle

    def _unmarked(self):
        # type: () -> List[str]
        return sorted(name for name, marked in self._marks.items() if not marked)

    def _marked(self):
        # type: () -> List[str]
        return sorted(name for name, marked in self._marks.items() if marked)

    def _counted(self):
        # type: () -> str
        return "it had migrated {0} of {1}".format(len(self._marked()), plural(len(self._marks), "shard"))

    def _result(self, changed):
        # type: (bool) -> Dict[str, Any]
        return {
            "changed": changed,
            "started": self._started,
            "progress": self.progress(),
            "seconds": round(self._clock() - self._began, 3),
            "unrelated_errors": sum(attempt.unrelated for attempt in self._log.attempts.values()),
        }

    # Refusals

    def _refuse_version(self, version):
        # type: (str) -> None
        if version not in VERSIONS:
            raise FleetError(
                "The server is InfluxDB {0}, which does not migrate".format(version),
                "0.8.0 to 0.8.3; 0.8.4 removed the migration",
                "install 0.8.3, migrate, then upgrade further",
                reason="release",
                version=version,
            )

    def _refuse_raft(self):
        # type: () -> None
        """A server without a raft directory creates an empty one, and then has no databases."""
        known = self._client.databases()
        missing = sorted(set(self._databases) - set(known))
        expected = "all databases of 0.7, because shards are marked even if some are skipped"
        if self._marks and not known:
            found = "The server has no databases, but {0} of 0.7".format(plural(len(self._marks), "shard"))
            raise _failure("raft-missing", found, expected)
        if missing:
            found = "The server is missing {0}; it has {1}".format(name_list(missing, SHOWN), name_list(known, SHOWN))
            raise FleetError(
                found, expected, "correct databases, or check that [raft] dir is the one of 0.7", reason="raft-missing"
            )

    def _refuse_names(self):
        # type: () -> None
        """The server skips most of these series without an error."""
        names = [] if self._skips_names else self._unmigratable(self._storage.old_shards())
        if names:
            raise FleetError(
                "0.8 does not migrate these series: "
                + name_list([u"{1} (database {0})".format(*name) for name in names]),
                "no backslash, double quote or tilde in a series name, and no tilde in a column name",
                "copy their points to other names with 0.7; set skip_unmigratable to migrate without them",
                reason="series-names",
            )

    def _refuse_log(self):
        # type: () -> None
        """Require a log before the start, because the verification needs it."""
        if not self._log.is_usable:
            found = "{0} has no line of level INFO" if self._log.exists else "There is no log {0}"
            remedy = "set log_file to the [logging] file of the server, whose level must be info"
            raise FleetError(
                found.format(self._log.path), "the only record of migration errors", remedy, reason="log-missing"
            )

    def _refuse_lost(self):
        # type: () -> None
        """Fail if shards are unmarked and no migration is running."""
        if self._log.begun < self._awaited:
            if self._clock() - self._began > START_LIMIT:
                raise _failure(
                    "not-started",
                    "The server accepted the request, but {0} shows no migration".format(self._log.path),
                    "a line Starting Migration within {0:.0f} seconds".format(START_LIMIT),
                )
        elif self._log.run is None:
            raise _failure(
                "interrupted",
                "{0} shows no migration since the server was started, and {1}".format(self._log.path, self._counted()),
                "no restart during the migration",
            )
        elif self._log.has_ended(self._marks):
            raise self._unmarked_error(self._unmarked(), self._log.run.errors)

    def _unmarked_error(self, unmarked, errors):
        # type: (List[str], List[str]) -> FleetError
        """Return the error for a migration that ended with unmarked shards."""
        lines = errors + self._errors(unmarked)
        return _failure(
            "unmarked",
            "The migration ended without {0}{1}".format(name_list(unmarked, SHOWN), _lines(lines)),
            "a file MIGRATED with the line done. in each of them; one that holds anything else has to be removed",
            unmarked=unmarked,
            lines=lines,
        )

    def _verify(self):
        # type: () -> None
        """Require, for every marked shard, a logged migration of at least one database without errors."""
        marked = self._marked()
        unlogged = [name for name in marked if name not in self._log.attempts]
        if unlogged:
            raise _failure(
                "log-missing",
                "{0} does not show the migration of the marked {1}".format(self._log.path, name_list(unlogged, SHOWN)),
                "the log since the migration began, because a marker alone is not reliable",
            )
        empty = [name for name in marked if not self._log.attempts[name].databases]
        if empty:
            raise _failure(
                "raft-missing",
                "The server marked {0} without migrating anything, because it had no databases".format(
                    name_list(empty, SHOWN)
                ),
                "a line Done migrating for each database",
            )
        failed = [name for name in marked if self._errors([name])]
        if failed:
            lines = self._errors(failed)
            raise _failure(
                "log-errors",
                "The log has {0} in the migration of {1}{2}".format(
                    plural(len(lines), "error"), name_list(failed, SHOWN), _lines(lines)
                ),
                "no errors, because the server also marks failed shards",
                lines=lines,
            )

    def _errors(self, names):
        # type: (List[str]) -> List[str]
        lines = [line for name in names if name in self._log.attempts for line in self._log.attempts[name].errors]
        if not (lines and self._skips_names):
            return lines
        expected = expected_errors(
            self._unmigratable([shard for shard in self._storage.old_shards() if shard["id"] in names])
        )
        return [line for line in lines if not any(text in to_text(line) for text in expected)]

    def _unmigratable(self, shards):
        # type: (List[Dict[str, Any]]) -> List[Tuple[str, str]]
        return read_indexes(shards, [to_text(name) for name in self._client.databases()])[1]


def _failure(reason, found, expected, **facts):
    # type: (str, str, str, Any) -> FleetError
    return FleetError(found, expected, REMEDIES[reason], reason=reason, **facts)


def _lines(lines):
    # type: (List[str]) -> str
    return ": " + "; ".join(to_native(line) for line in lines[:SHOWN]) if lines else ""
