# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The tasks of InfluxDB 2 and their runs.

Checks and notification rules are tasks too, but only the bolt file lists those. Times are seconds since 1970.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import contextlib
import csv
import json
import socket

from ansible.module_utils.common.text.converters import to_bytes, to_native

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host.procfs import mask_logins
from ..._host.store import native
from ..._stdlib import HTTPException
from ..api import live
from ..api.timestamps import BILLION, format_time, parse_time
from ..v2 import store
from ..v2.api2 import Api2
from ..v2.running_tasks import unfinished_runs
from . import timetable
from .job import TOO_LARGE
from .script import Script

CHECKS = ("threshold", "deadman", "custom")
RULES = ("http", "slack", "pagerduty", "telegram")
LONGEST_RUN = 3600
"""Seconds. A run that was due earlier before a stop does not count as canceled by it."""
HISTORY_MARGIN = 600
"""Seconds. The server files a run under its start, so the history is read from earlier."""
ERROR_LENGTH = 300
MAX_RESPONSE = 48 << 20
UNRELATED_STATUSES = (401, 403, 429, 502, 503, 504)
"""These say nothing about the query that was sent."""

HISTORY = """from(bucket: "_tasks")
    |> range(start: {start}, stop: {stop})
    |> filter(fn: (r) => r._measurement == "runs")
    |> filter(fn: (r) => r._field == "runID" or r._field == "scheduledFor" or r._field == "requestedAt" or r._field == "finishedAt")
    |> pivot(rowKey: ["_time"], columnKey: ["_field"], valueColumn: "_value")
    |> filter(fn: (r) => time(v: r.finishedAt) >= {since})
    |> group()
    |> keep(columns: ["_time", "taskID", "status", "runID", "scheduledFor", "requestedAt", "finishedAt"])
"""

Organization = collections.namedtuple("Organization", ["names", "buckets"])
"""names: its name and its id. buckets: their ids, by name and by id."""
Run = collections.namedtuple("Run", ["id", "scheduled", "started", "finished", "succeeded", "is_manual"])
"""scheduled is the time that the script gets as now()."""


def rfc3339(seconds):
    # type: (float) -> str
    return format_time(int(seconds) * BILLION)


def _seconds(text):
    # type: (t.Optional[str]) -> float
    """Return a time of the server, or 0 for its zero time."""
    if not text:
        return 0.0
    return max(0.0, parse_time(text) / BILLION)


def short_error(text):
    # type: (t.Any) -> str
    """Return the server's error on one line, and of each URL in it only the scheme and the host."""
    words = []
    for word in mask_logins(to_native(text)).split():
        if "://" in word:
            # The path and the query of a webhook's URL are often its secret.
            without_query = word.partition("?")[0]
            word = "/".join(without_query.split("/")[:3])  # the scheme, "" and the host
        words.append(word)
    return " ".join(words)[:ERROR_LENGTH]


class Task(object):
    """A record of the bolt file. latest_success and latest_failure are scheduled times, or 0."""

    def __init__(self, key, record):
        # type: (str, dict[str, t.Any]) -> None
        self.id = key
        self.organization = record.get("orgID", "")
        self.flux = record.get("flux", "")
        self.created = _seconds(record.get("createdAt"))
        self.updated = _seconds(record.get("updatedAt"))
        self.latest_success = int(_seconds(record.get("latestSuccess")))
        self.latest_failure = int(_seconds(record.get("latestFailure")))
        self.last_run_failed = record.get("lastRunStatus") == "failed"
        self.error = short_error(record.get("lastRunError") or "no error was recorded")
        self._record = record
        if record.get("type") in RULES:
            kind = "notification rule"
        elif record.get("type") in CHECKS:
            kind = "check"
        else:
            kind = "task"
        self.name = store.name_of(kind, key, record)

    def timetable(self):
        # type: () -> t.Any
        """Return the task's Interval or Cron. Raises FleetError if its schedule is not understood."""
        return timetable.parse(self._record.get("every", ""), self._record.get("cron", ""))

    def offset(self):
        # type: () -> int
        """Return the seconds by which a run starts after its scheduled time."""
        stored = self._record.get("offset") or 0
        if isinstance(stored, str):
            return timetable.duration(stored)
        return int(stored // BILLION)

    def failed_near(self, stopped, up):
        # type: (float, float) -> bool
        """Return whether the latest failed run may have been under way at a stop."""
        try:
            due = self.latest_failure + self.offset()
        except FleetError:
            return False
        return stopped - LONGEST_RUN < due <= up


def active_tasks(bolt_path):
    # type: (str) -> list[Task]
    """Return the tasks that are not inactive. Raises FleetError if the bolt file cannot be read."""
    metadata = store.Store(bolt_path, only=[store.TASKS])
    # Every version creates the bucket of tasks at its first start.
    if store.TASKS not in metadata.root:
        raise FleetError("The bolt file has no list of tasks")
    return [Task(key, record) for key, record in metadata.each(store.TASKS) if record.get("status") != "inactive"]


class TaskServer(Api2):
    """The requests that concern tasks. Each raises FleetError unless it gets a valid response."""

    def tasks(self):
        # type: () -> list[Task]
        return active_tasks(self._bolt_path)

    def organizations(self):
        # type: () -> dict[str, Organization]
        """Return the organizations by id."""
        metadata = store.Store(self._bolt_path, only=[store.ORGANIZATIONS, store.BUCKETS])
        organizations = collections.defaultdict(lambda: Organization(set(), {}))  # type: dict[str, Organization]
        for key, record in metadata.each(store.ORGANIZATIONS):
            organizations[key].names.update((key, record["name"]))
        for key, record in metadata.each(store.BUCKETS):
            organizations[record.get("orgID", "")].buckets.update({key: key, record["name"]: key})
        return organizations

    def runs_tasks(self):
        # type: () -> bool
        """Return whether the scheduler is on."""
        status, body = self._send("GET", "/api/v2/config")
        if status == 404:  # early versions do not show their settings
            return True
        config = _document(status, body).get("config", {})
        return not config.get("no-tasks")

    def unfinished(self):
        # type: () -> set[tuple[str, int]]
        return unfinished_runs(self._bolt_path)

    def history(self, organization, since, until):
        # type: (str, float, float) -> dict[str, list[Run]]
        """Return by task id the runs that were under way in a period or soon after it, in the order of their starts."""
        query = HISTORY.format(
            start=rfc3339(since - HISTORY_MARGIN), stop=rfc3339(until + HISTORY_MARGIN), since=rfc3339(since)
        )
        runs = collections.defaultdict(list)  # type: dict[str, list[Run]]
        try:
            for row, _types in self.rows(organization, {"query": query}):
                run = Run(
                    id=row["runID"],
                    scheduled=int(_seconds(row["scheduledFor"])),
                    started=_seconds(row["_time"]),
                    finished=_seconds(row["finishedAt"]),
                    succeeded=row["status"] == "success",
                    is_manual=bool(_seconds(row["requestedAt"])),
                )
                runs[row["taskID"]].append(run)
        except KeyError as column:
            raise FleetError("The history of the tasks lacks the column {0}".format(column))
        for task_runs in runs.values():
            task_runs.sort(key=lambda run: run.started)
        return dict(runs)

    def failed_to_write(self, task, run):
        # type: (Task, Run) -> bool
        """Return whether a run's log shows that the storage engine refused its points."""
        try:
            events = self.get("/api/v2/tasks/{0}/runs/{1}/logs".format(task.id, run.id)).get("events") or ()
        except FleetError:
            return False
        return any("partial write" in event.get("message", "") for event in events)

    def start_run(self, task, scheduled):
        # type: (Task, int) -> str
        """Queue a run, and return its id."""
        run = self._post("/api/v2/tasks/{0}/runs".format(task.id), {"scheduledFor": rfc3339(scheduled)})
        if "id" not in run:
            raise FleetError("The server's response names no run")
        return str(run["id"])

    def create(self, organization, script, description):
        # type: (str, str, str) -> int
        """Create a task that the token's user owns. Return the time after which the server schedules its runs."""
        task = self._post("/api/v2/tasks", {"orgID": organization, "flux": script, "description": description})
        if not task.get("createdAt"):
            raise FleetError("The server's response names no task")
        return int(_seconds(task["createdAt"]))

    def set_up(self, buckets):
        # type: (set[str]) -> str
        """Give an empty test server this client's token and some buckets. Return the id of its organization."""
        setup = {"username": "dbfleet", "org": "dbfleet", "bucket": "dbfleet", "token": self._token}
        created = self._post("/api/v2/setup", setup)
        organization = str(created.get("org", {}).get("id"))
        for name in sorted(buckets):
            # The status is ignored, because a system bucket exists already.
            self._send("POST", "/api/v2/buckets", {"orgID": organization, "name": name})
        return organization

    def syntax_tree(self, text):
        # type: (str) -> t.Any
        """Have the server parse a script, without running it."""
        return self._post("/api/v2/query/ast", {"query": text}).get("ast")

    def script(self, task):
        # type: (Task) -> Script
        """Have the server parse a task's script."""
        try:
            return Script(self.syntax_tree(task.flux))
        except (LookupError, TypeError):
            raise FleetError("The server's response is not a syntax tree")

    def query_error(self, organization, tree, now):
        # type: (str, dict[str, t.Any], int) -> str
        """Execute a syntax tree without receiving its result, and return the server's error or ""."""
        path = "/api/v2/query?orgID=" + organization
        request = {"ast": tree, "now": rfc3339(now)}
        status, body = self._send("POST", path, request, "return-no-content-with-error")
        if status in (200, 204) and not body.strip():
            return ""
        if status in UNRELATED_STATUSES:
            raise _status_error(status, body)
        return _error(body)

    def rows(self, organization, request):
        # type: (str, dict[str, t.Any]) -> t.Iterator[tuple[dict[str, str], dict[str, str]]]
        """Send a Flux query, and yield the texts and the types of each row, by column."""
        path = "/api/v2/query?orgID=" + organization
        status, body = self._send("POST", path, dict(request, dialect={"annotations": ["datatype"]}))
        if status != 200:
            raise FleetError(_error(body))
        if len(body) >= MAX_RESPONSE:
            raise FleetError(TOO_LARGE)
        lines = csv.reader(to_native(line) for line in body.splitlines(True))
        header = []  # type: list[str]
        types = {}  # type: dict[str, str]
        try:
            # The first three cells are the annotation, the result's name and the table's number.
            for cells in lines:
                if not cells:
                    continue
                if cells[0] == "#datatype":
                    header = next(lines, [])
                    types = dict(zip(header[3:], cells[3:]))
                elif header[1:3] == ["result", "table"] and len(cells) == len(header):
                    yield dict(zip(header[3:], cells[3:])), types
                else:
                    raise FleetError(_error(body))
        except csv.Error:
            raise FleetError("The server's response is not a table")

    def _post(self, path, document):
        # type: (str, dict[str, t.Any]) -> dict[str, t.Any]
        """Post a JSON object, and return the one in a successful response."""
        status, body = self._send("POST", path, document)
        return _document(status, body)

    def _send(self, method, path, document=None, prefer=""):
        # type: (str, str, t.Optional[dict[str, t.Any]], str) -> tuple[int, bytes]
        """Send a request, and return the response's status and body, whatever the status."""
        if not self.is_clone:
            live.admit_path(method, path)
        headers = dict(self._headers)
        headers["Content-Type"] = "application/json"
        if prefer:
            headers["Prefer"] = prefer
        try:
            with contextlib.closing(self._probe.connection(self._timeout)) as connection:
                body = to_bytes(json.dumps(document)) if document else None
                connection.request(method, to_native(path), body, headers)
                response = connection.getresponse()
                return response.status, response.read(MAX_RESPONSE)
        except socket.timeout:
            raise FleetError("The server did not respond within {0} seconds".format(self._timeout))
        except (EnvironmentError, HTTPException) as error:
            raise self._unreachable(str(error) or type(error).__name__)


def _status_error(status, body):
    # type: (int, bytes) -> FleetError
    return FleetError("The server responded with status {0}: {1}".format(status, _error(body)))


def _document(status, body):
    # type: (int, bytes) -> dict[str, t.Any]
    """Return the JSON object of a successful response. Raises FleetError for any other."""
    if status >= 300:
        raise _status_error(status, body)
    try:
        return dict(native(json.loads(body.decode("utf-8"))))
    except (ValueError, TypeError):
        raise FleetError("The server's response is not a JSON object")


def _error(body):
    # type: (bytes) -> str
    """Return the error of a response: JSON if the query did not start, or else the last row of a table."""
    try:
        return short_error(json.loads(body.decode("utf-8"))["message"])
    except (ValueError, TypeError, KeyError):
        last_line = to_native(body).strip().rpartition("\n")[2]
        return short_error(last_line.strip(',"\r')) or "the response is empty"
