# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Verifies the Flux tasks that are to replace continuous queries, on clones (see queries.py).

1.x executes each query into an empty database. 2.x creates the task and runs its unchanged script, which writes to the
real target of its clone. Both do so for the latest runs on the server's data, and for one run on generated points, which
have what that data may lack: missing tags, equal timestamps, and points on the bounds of an interval.

A task is verified only if there are values, and all have the same measurement, tags, field, type, time and content.
Not seen: the last digits of floats, the content of floats beyond a sample of MAX_KEPT values, and the task's schedule.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import hashlib
import json

from ansible.module_utils.common.text.converters import to_native, to_text

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, problem_of
from ..api.node_client import Api
from ..api.query import QueryFailed, quote
from ..api.timestamps import BILLION, format_time
from ..conversion import task_values
from ..observe.scheduled import continuous_queries
from ..schedule.continuous import ContinuousQuery
from ..schedule.tasks import TaskServer, short_error
from .queries import CONTROL, LATENESS, SHOWN, is_close

MAX_KEPT = 5000
SHORT_RUN = 600
"""Seconds. Of a query that reads at most so much, two runs are compared. Of any other, one is."""
SCRATCH = u"dbfleet_trial_{0}"

Expected = collections.namedtuple("Expected", ["times", "has_samples", "values"])
"""What 1.x has computed. times: those of the runs. has_samples: the last of them is on generated points."""


class Values(object):
    """A summary of any number of values, in bounded memory.

    The same keys give the same sample, because a key is kept if its hash is a multiple of a step that grows with them.
    """

    def __init__(self, values):
        # type: (t.Iterable[task_values.Value]) -> None
        self.count = 0
        self._digest = 0
        self._step = 1
        self._sample = {}  # type: dict[t.Any, task_values.Value]
        for value in values:
            self.count += 1
            self._digest += _rank([value.key, value.type, None if value.type == "float" else value.content])
            if _rank(value.key) % self._step == 0:
                self._sample[value.key] = value
            if len(self._sample) > MAX_KEPT:
                self._step *= 2
                self._sample = {key: kept for key, kept in self._sample.items() if _rank(key) % self._step == 0}

    def difference(self, other):
        # type: (Values) -> str
        """Return an example of how the values of a task differ from these, or ""."""
        step = max(self._step, other._step)
        for key in sorted(set(self._sample).union(other._sample)):
            own = self._sample.get(key)
            others = other._sample.get(key)
            if _rank(key) % step == 0 and not _agree(own, others):
                return "{0} is {1}, and {2} with the task".format(_key_text(key), _text(own), _text(others))
        if self.count != other.count:
            return "the query writes {0} values, and the task {1}".format(self.count, other.count)
        if self._digest != other._digest:
            return "some of {0} values are not the same".format(self.count)
        return ""


def _rank(parts):
    # type: (t.Any) -> int
    """Return a hash. That of Python is the same for -1 and -2, and its sums collide."""
    return int(hashlib.sha256(json.dumps(parts).encode("ascii")).hexdigest()[:15], 16)


def _agree(first, second):
    # type: (t.Any, t.Any) -> bool
    return bool(first and second and first.type == second.type and is_close(first.content, second.content))


def _key_text(key):
    # type: (t.Any) -> str
    measurement, tags, field, time = key
    series = u",".join([measurement] + [u"=".join(tag) for tag in tags])
    return _shown(u"{0} {1}".format(series, field)) + " at " + format_time(time)


def _text(value):
    # type: (t.Any) -> str
    return _shown(u"{0} ({1})".format(value.content, value.type)) if value else "missing"


def _shown(text):
    # type: (str) -> str
    return str(to_native(CONTROL.sub(u"?", text[:SHOWN])))


class Translations(object):
    """tasks: the option of influxdb_trial. seconds: how long one request may take.

    results: query and reason of each task that is decided. The reason is "" if it is verified.
    """

    def __init__(self, tasks, now, seconds):
        # type: (list[dict[str, t.Any]], float, float) -> None
        # On 2.x a task changes the sources of those that read its output, so those come first.
        self._tasks = list(reversed(tasks))
        self._end = now - LATENESS
        self._seconds = seconds
        self.results = []  # type: list[dict[str, str]]

    def unneeded(self, shards):
        # type: (dict[str, t.Any]) -> set[str]
        """Return the shards that no run reads or writes. shards: the Selection of each, by its path."""
        unneeded = set(shards)
        for task in self._tasks:
            query = _parsed(task)
            start = query.executed_range(self._recent_runs(query)[0]).start * BILLION
            policies = {"/".join([place.database, place.policy]) for place in query.sources + query.targets}
            unneeded -= {path for path in shards if path.rpartition("/")[0] in policies and shards[path].end > start}
        return unneeded

    def verify(self, running, new, on_result):
        # type: (t.Any, t.Any, t.Callable[[], None]) -> None
        """Decide each task, and call on_result after each. running, new: a closed QueryServer each."""
        expectations = []
        for number, task in enumerate(self._tasks):
            try:
                expected = running.attempt(self._run_query, self._seconds, task, SCRATCH.format(number))
                expectations.append((task, expected))
            except FleetError as error:
                self._decide(task, "no result on a clone of 1.x: " + problem_of(error), on_result)
        running.close()
        for task, expected in expectations:
            try:
                reason = new.attempt(self._run_task, self._seconds, task, expected)
            except FleetError as error:
                reason = "the task fails on a clone: " + short_error(problem_of(error))
            self._decide(task, reason, on_result)
        new.close()

    def _decide(self, task, reason, on_result):
        # type: (dict[str, t.Any], str, t.Callable[[], None]) -> None
        self.results.append({"query": task["query"], "reason": reason})
        on_result()

    def _recent_runs(self, query):
        # type: (ContinuousQuery) -> list[int]
        """Return the times of the latest runs that have no interval in common, oldest first."""
        last = query.last_execution(self._end)
        if query.span > SHORT_RUN:
            return [last]
        return [query.last_execution(query.executed_range(last).start), last]

    def _run_query(self, options, task, scratch):
        # type: (dict[str, t.Any], dict[str, t.Any], str) -> Expected
        api = Api(options)
        if continuous_queries(api).get(to_native(task["query"])) != to_text(task["text"]):
            raise FleetError("its text has changed since the preflight")
        query = _parsed(task)
        times = self._recent_runs(query)
        try:
            _write_samples(api, query, task)
            times.append(task["sample_time"])
        except QueryFailed:  # a limit of the server, or a name that the line protocol cannot express
            pass
        api.query(u"CREATE DATABASE " + quote(scratch))
        for moment in times:
            api.query(query.statement_into(scratch, moment), task["database"])
        values = Values(task_values.of_database(api, scratch))
        api.query(u"DROP DATABASE " + quote(scratch))
        return Expected(times, task["sample_time"] in times, values)

    def _run_task(self, options, task, expected):
        # type: (dict[str, t.Any], dict[str, t.Any], Expected) -> str
        """Return why a task is not verified, or ""."""
        server = TaskServer(options)
        organization = server.own_organization()
        server.create(organization, task["flux"], "")  # a clone has no scheduler
        if expected.has_samples:
            _write_samples(server, _parsed(task), task)
        times = [moment + task["wait"] for moment in expected.times]
        runs = (task_values.of_flux(server, organization, task["flux"], moment) for moment in times)
        difference = expected.values.difference(Values(value for run in runs for value in run))
        if difference:
            return "the task gives other values on a clone: " + difference
        if not expected.values.count:
            return "neither its recent data nor generated points give a value to compare"
        return ""


def _parsed(task):
    # type: (dict[str, t.Any]) -> ContinuousQuery
    return ContinuousQuery(None, task["query"], task["database"], to_text(task["text"]))


def _write_samples(api, query, task):
    # type: (t.Any, ContinuousQuery, dict[str, t.Any]) -> None
    source = query.sources[0]
    api.write_to_clone(source.database, source.policy, task["samples"])
