# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs and verifies InfluxDB 0.8's migration of the 0.7 shards.

The server responds with 202 and works in the background. It marks every shard that it visits, even after errors or
without a raft directory. So a marker counts only if the log shows that shard's migration, with at least one database
and without errors. A run that waits for the migration notes this beside the markers, so later runs need no log.

The only way to query the status is to start another migration, which skips marked shards. A server after 0.8.3 cannot
migrate, and is accepted without the log if every shard is marked. No points are compared here: fingerprint.py does it.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re
from functools import partial

from ansible.module_utils.common.text.converters import to_native, to_text

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, name_list
from ..._host.progress import speed
from ..._text import byte_size, plural
from ..._version_rules.influxdb import MIGRATING_VERSIONS, V0_7
from .client import ARGUMENTS, STILL_0_7, parse_version
from .forecast import LEAD, Series, expected_errors, read_indexes  # noqa: F401 (read by type comments)
from .log import RotatingLog
from .old_points import read_points
from .placement import AGAIN, Placement, catch_all_warnings
from .storage import STORAGE_ARGUMENTS, Storage

OPTIONS = dict(
    dict(ARGUMENTS, **STORAGE_ARGUMENTS),
    pause={"type": "str", "default": "100ms"},
    start={"type": "bool", "default": True},
    limit={"type": "float"},
    stall_timeout={"type": "float", "default": 86400},  # the server reports no progress within a shard
    interval={"type": "float", "default": 1.0},
    databases={"type": "list", "elements": "str", "default": []},
    skip_unmigratable={"type": "bool", "default": False},
    force={"type": "bool", "default": False},
    reconnect_timeout={"type": "int", "default": 300},
)

FREE_SPACE_FACTOR = 1.2
"""Required free space as a multiple of the old shards' size."""
START_LIMIT = 10.0
"""Seconds within which an accepted migration must appear in the log."""
SYNC_LIMIT = 120.0
"""The most seconds to wait for the server to apply the migrated points."""
SYNC_PAUSE = 0.1
POLL_GAP = 3600.0
"""The most seconds between two polls of one task, with a lost connection."""
SHOWN = 5
"""The most names or log lines in one message."""

MICROSECOND_UNIT = re.compile(u"(?:u|\u00b5|\u03bc)(?:s|(?![a-z]))")
GO_DURATION = re.compile(u"^(?:0|(?:[0-9]+(?:\\.[0-9]*)?(?:ns|us|ms|s|m|h))+)$")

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
    """Return the option pause as a Go duration. Fail if it is none."""
    # The vendor's guide uses the unit u, which the server rejects.
    normalized = MICROSECOND_UNIT.sub(u"us", to_text(text))
    if not GO_DURATION.match(normalized):
        raise FleetError(
            "pause is {0!r}".format(to_native(text)),
            "a Go duration: numbers with the units ns, us, ms, s, m and h, such as 0s, 100ms or 1m30s",
            "correct pause",
            reason="pause",
        )
    return to_native(normalized)


def timeout_error(waited, done, total):
    # type: (str, int, int) -> FleetError
    """Return the error for a wait that ended with done of total shards migrated."""
    message = "Timed out after {0} with {1} of {2} migrated".format(waited, done, plural(total, "shard"))
    return _failure("limit", message, "a complete migration")


class Migration(object):
    """The migration of one node. Each cluster member migrates its own shards."""

    def __init__(self, client, params, clock, sleep):
        # type: (t.Any, dict[str, t.Any], t.Callable[[], float], t.Callable[[float], t.Any]) -> None
        self._client = client
        self._pause = go_duration(params["pause"])
        self._may_start = params["start"]
        self._databases = params["databases"]
        self._skips_unmigratable = params.get("skip_unmigratable")
        self._is_forced = params.get("force")
        self._interval = params["interval"]
        self._storage = Storage(params["data_dir"])
        self._clock = clock
        self._sleep = sleep
        self._began = clock()
        # Whether this call has started the migration (True) or only waits for it (False). None before start().
        self._started = None  # type: t.Optional[bool]
        # How many migrations the log shows once the awaited one has begun.
        self._awaited_count = 0
        self._marks = self._storage.marks()
        self._marked_before = self._marked()
        self._bytes = {shard["id"]: shard["bytes"] for shard in self._storage.old_shards()}
        self._log = RotatingLog(params["log_file"], params["data_dir"])

    def ensure(self, limit, check_mode):
        # type: (float, bool) -> dict[str, t.Any]
        """Migrate and verify every 0.7 shard within limit seconds. A failure includes the progress."""
        try:
            return self._ensure(limit, check_mode)
        except FleetError as error:
            result = self._result(changed=self._started is not None)
            error.facts = dict(result, **error.facts)
            raise

    def _ensure(self, limit, check_mode):
        # type: (float, bool) -> dict[str, t.Any]
        self._storage.require()
        version = self._client.version()
        if check_mode and parse_version(version)[:2] == V0_7.series:
            self._require_databases()
            self._refuse_unmigratable()
            self._require_disk_space()
            self._check_points(checks_spaces=False)
            return dict(self._result(changed=True), warnings=[STILL_0_7])
        is_later_version = parse_version(version) > parse_version(MIGRATING_VERSIONS[-1])
        if is_later_version and not self._unmarked():
            return self._result(changed=False)

        self._require_migrating_version(version)
        self._require_databases()
        self._log.update()
        if self._storage.is_verified():
            return self._result(changed=False)
        if self._marks:
            self._require_log()

        warnings = []  # type: list[str]
        is_due = bool(self._unmarked())
        if is_due and self._may_start:
            self._verify()
            self._refuse_unmigratable()
            self._require_disk_space()
            warnings = self._check_points(checks_spaces=not self._is_forced)
        if is_due and not check_mode:
            self.start()
            self.wait(limit)
        if not self._unmarked():
            has_waited = is_due or self._has_ended_between_polls()
            warnings = self._conclude(has_waited, check_mode)
        warnings += self._retention_warnings()
        warnings += catch_all_warnings(self._client.spaces())
        return dict(self._result(changed=is_due), warnings=warnings)

    def _has_ended_between_polls(self):
        # type: () -> bool
        """Return whether this may be a later call of the action, which does not allow those to start."""
        ended_at = max(self._storage.marker_times().values())
        return not self._may_start and self._clock() - ended_at < POLL_GAP

    def _conclude(self, has_waited, check_mode):
        # type: (bool, bool) -> list[str]
        """Verify a migration that has marked every shard, and return warnings. What force accepts stays accepted."""
        self._verify()
        if has_waited and not check_mode:
            self._await_writes()
        warnings = self._check_points(checks_spaces=not self._is_forced, is_past=not has_waited)
        if (has_waited or self._is_forced) and not check_mode:
            self._storage.record_verified()
        return warnings

    def _retention_warnings(self):
        # type: () -> list[str]
        """Warn of each shard space with a limited retention, if force has skipped the check of its points."""
        if not self._is_forced:
            return []
        template = u"The shard space {name} of {database} keeps data for {retentionPolicy}: older points are deleted after their migration"
        expiring = [space for space in self._client.spaces() if space["retentionPolicy"] not in ("", "inf")]
        return [to_native(template.format(**space)) for space in expiring]

    def start(self):
        # type: () -> None
        """Start or join the migration. If starting is not allowed, the log shows whether one is running."""
        self._began = self._clock()
        if not self._may_start:
            self._started = False
            return
        self._started = self._client.migrate(self._pause)
        is_already_logged = not self._started and self._log.run is not None
        if is_already_logged:
            self._awaited_count = self._log.begun
        else:
            self._awaited_count = self._log.begun + 1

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
        # type: () -> dict[str, t.Any]
        """Return the shards and bytes that are migrated, the current shard, and the speed."""
        marked = self._marked()
        # Sizes are those at the beginning: the shards shrink a little while the server reads them.
        bytes_total = sum(self._bytes.values())
        bytes_before = sum(self._bytes.get(shard_id, 0) for shard_id in self._marked_before)
        bytes_done = sum(self._bytes.get(shard_id, 0) for shard_id in marked)
        current_shard = None
        if self._log.run and self._unmarked():
            current_shard = self._log.run.last
        progress = {
            "shards_total": len(self._marks),
            "shards_done": len(marked),
            "bytes_total": bytes_total,
            "bytes_before": bytes_before,
            "bytes_done": bytes_done,
            "shard": current_shard,
        }
        return dict(progress, **speed(bytes_before, bytes_done, bytes_total, self._clock() - self._began))

    # Progress

    def _is_finished(self):
        # type: () -> bool
        """Poll once, and return whether all shards are marked and the server is idle. Fail if the migration is gone."""
        self._client.version()  # fails if the server is down
        # Read the log first, so that every shard that it shows as finished already has its marker.
        self._log.update()
        self._marks = self._storage.marks()
        if not self._unmarked():
            return self._accepts_empty_migration()
        self._require_running()
        return False

    def _await_writes(self):
        # type: () -> None
        """Wait until the server has applied the migrated points, which are queued like any write."""
        # Busy clients can keep the queue from ever being empty, so reaching the limit is no error.
        deadline = self._clock() + SYNC_LIMIT
        while not self._client.is_in_sync() and self._clock() < deadline:
            self._sleep(SYNC_PAUSE)

    def _accepts_empty_migration(self):
        # type: () -> bool
        """Request another migration, which finds every shard marked. Return whether the server is idle and accepts it."""
        is_accepted = self._client.migrate(self._pause)  # type: bool
        self._log.update()
        return is_accepted

    def _unmarked(self):
        # type: () -> list[str]
        return sorted(shard_id for shard_id, is_marked in self._marks.items() if not is_marked)

    def _marked(self):
        # type: () -> list[str]
        return sorted(shard_id for shard_id, is_marked in self._marks.items() if is_marked)

    def _result(self, changed):
        # type: (bool) -> dict[str, t.Any]
        due = sorted(set(self._marks) - set(self._marked_before))
        return {
            "changed": changed,
            "diff": {"before": {"unmigrated_shards": due}, "after": {"unmigrated_shards": [] if changed else due}},
            "started": self._started,
            "progress": self.progress(),
            "seconds": round(self._clock() - self._began, 3),
            "unrelated_errors": sum(attempt.unrelated for attempt in self._log.attempts.values()),
        }

    # Refusals

    def _require_migrating_version(self, version):
        # type: (str) -> None
        if version not in MIGRATING_VERSIONS:
            raise FleetError(
                "The server is InfluxDB {0}, which does not migrate".format(version),
                "0.8.0 to 0.8.3; 0.8.4 removed the migration",
                "install 0.8.3, migrate, then upgrade further",
                reason="release",
                version=version,
            )

    def _require_databases(self):
        # type: () -> None
        """Refuse a server that has old shards but no database, or lacks one of the option databases."""
        known = self._client.databases()
        expected = "all databases of 0.7, because shards are marked even if some are skipped"
        # A server without a raft directory creates an empty one, and then has no databases.
        if self._marks and not known:
            message = "The server has no databases, but {0} of 0.7".format(plural(len(self._marks), "shard"))
            raise _failure("raft-missing", message, expected)

        missing = sorted(set(self._databases) - set(known))
        if missing:
            message = "The server is missing {0}; it has {1}".format(name_list(missing, SHOWN), name_list(known, SHOWN))
            remedy = "correct databases, or check that [raft] dir is the one of 0.7"
            raise FleetError(message, expected, remedy, reason="raft-missing")

    def _refuse_unmigratable(self):
        # type: () -> None
        """Refuse the series that 0.8 cannot migrate. The server would skip most of them without an error."""
        if self._skips_unmigratable:
            return
        unmigratable = self._unmigratable(self._storage.old_shards())
        if unmigratable:
            raise FleetError(
                "0.8 does not migrate these series: " + _series_list(unmigratable),
                "no backslash, double quote or tilde in a series name, and no tilde in a column name",
                "copy their points to other names with 0.7; set skip_unmigratable to migrate without them",
                reason="series-names",
            )

    def _check_points(self, checks_spaces, is_past=False):
        # type: (bool, bool) -> list[str]
        """Read each old shard once. Refuse future points and those that the spaces lose, and return warnings."""
        databases = [to_text(name) for name in self._client.databases()]
        placement = None
        if checks_spaces:
            placement = Placement(self._client, databases, self._storage.marker_times(), self._clock())
        future = set()  # type: set[Series]
        for shard in self._storage.old_shards():
            select = partial(placement.select, shard["id"]) if placement else None
            future_from = None
            if not shard["marked"] and not self._skips_unmigratable:
                future_from = self._clock() + LEAD
            points = read_points(shard, databases, select, future_from)
            future.update(points.future)
            if placement:
                placement.add(shard["id"], points.first_times)
        if future:
            raise FleetError(
                "0.8 does not migrate the points with future times in " + _series_list(sorted(future)),
                remedy="export them with 0.7, or wait until they are past; set skip_unmigratable to migrate without them",
                reason="future-points",
            )
        if not placement:
            return []
        return placement.require_kept(is_past)

    def _require_disk_space(self):
        # type: () -> None
        """Refuse to fill the disk of a serving node. A shard that the server has begun may already have its space."""
        if self._is_forced or self._log.is_running(self._marks):
            return
        untouched = [shard_id for shard_id in self._unmarked() if shard_id not in self._log.attempts]
        needed = int(FREE_SPACE_FACTOR * sum(self._bytes[shard_id] for shard_id in untouched))
        free = self._storage.free_bytes()
        if free < needed:
            template = "The migrated shards are written beside the old ones and need about {0}, but {1} are free"
            message = template.format(byte_size(needed), byte_size(free))
            raise FleetError(message, remedy="free disk space in data_dir; force skips this check", reason="disk-space")

    def _require_log(self):
        # type: () -> None
        """Require a log before the start, because the verification needs it."""
        if self._log.is_usable:
            return
        if self._log.exists:
            message = "{0} has no line of level INFO".format(self._log.path)
        else:
            message = "There is no log {0}".format(self._log.path)
        remedy = "set log_file to the [logging] file of the server, whose level must be info"
        raise FleetError(message, "the only record of migration errors", remedy, reason="log-missing")

    def _require_running(self):
        # type: () -> None
        """Fail unless the awaited migration is running, or still has time to appear in the log."""
        if self._log.begun < self._awaited_count:
            if self._clock() - self._began > START_LIMIT:
                raise _failure(
                    "not-started",
                    "The server accepted the request, but {0} shows no migration".format(self._log.path),
                    "a line Starting Migration within {0:.0f} seconds".format(START_LIMIT),
                )
            return

        if self._log.run is None:
            progress = "it had migrated {0} of {1}".format(len(self._marked()), plural(len(self._marks), "shard"))
            raise _failure(
                "interrupted",
                "{0} shows no migration since the server was started, and {1}".format(self._log.path, progress),
                "no restart during the migration",
            )

        if self._log.has_ended(self._marks):
            unmarked = self._unmarked()
            lines = self._log.run.errors + self._error_lines(unmarked)
            raise _failure(
                "unmarked",
                "The migration ended without {0}{1}".format(name_list(unmarked, SHOWN), _quote_lines(lines)),
                "a file MIGRATED with the line done. in each of them; one that holds anything else has to be removed",
                unmarked=unmarked,
                lines=lines,
            )

    def _verify(self):
        # type: () -> None
        """Require, for every marked shard, a logged migration of at least one database without errors."""
        marked = self._marked()
        unlogged = [shard_id for shard_id in marked if shard_id not in self._log.attempts]
        if unlogged:
            raise _failure(
                "log-missing",
                "{0} does not show the migration of the marked {1}".format(self._log.path, name_list(unlogged, SHOWN)),
                "the log since the migration began, because a marker alone is not reliable",
            )

        empty = [shard_id for shard_id in marked if not self._log.attempts[shard_id].databases]
        if empty:
            template = "The server marked {0} without migrating anything, because it had no databases"
            message = template.format(name_list(empty, SHOWN))
            raise _failure("raft-missing", message, "a line Done migrating for each database")

        failed = [shard_id for shard_id in marked if self._error_lines([shard_id])]
        if failed:
            lines = self._error_lines(failed)
            template = "The log has {0} in the migration of {1}{2}"
            message = template.format(plural(len(lines), "error"), name_list(failed, SHOWN), _quote_lines(lines))
            raise _failure("log-errors", message, "no errors, because the server also marks failed shards", lines=lines)

    def _error_lines(self, shard_ids):
        # type: (list[str]) -> list[str]
        """Return the logged errors of these shards. With skip_unmigratable, those that it explains are left out."""
        lines = []
        for shard_id in shard_ids:
            if shard_id in self._log.attempts:
                lines += self._log.attempts[shard_id].errors
        if not lines or not self._skips_unmigratable:
            return lines

        shards = [shard for shard in self._storage.old_shards() if shard["id"] in shard_ids]
        expected = expected_errors(self._unmigratable(shards))
        unexpected = []
        for line in lines:
            if not any(fragment in to_text(line) for fragment in expected):
                unexpected.append(line)
        return unexpected

    def _unmigratable(self, shards):
        # type: (list[dict[str, t.Any]]) -> list[Series]
        """Return the series in these old shards that 0.8 does not migrate."""
        databases = [to_text(name) for name in self._client.databases()]
        return read_indexes(shards, databases).unmigratable


def _failure(reason, message, expected, **facts):
    # type: (str, str, str, t.Any) -> FleetError
    """Return an error with the remedy for its reason."""
    return FleetError(message, expected, REMEDIES[reason], reason=reason, **facts)


def _series_list(all_series):
    # type: (list[Series]) -> str
    return name_list([u"{0} (database {1})".format(series.name, series.database) for series in all_series])


def _quote_lines(lines):
    # type: (list[str]) -> str
    """Return the first log lines as the end of a message, after a colon. Without lines, return ""."""
    if not lines:
        return ""
    return ": " + "; ".join(to_native(line) for line in lines[:SHOWN])
