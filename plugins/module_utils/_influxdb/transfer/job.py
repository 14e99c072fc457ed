# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Shared base of the transfer and the comparison: their options, and a pass over the spans that records progress."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import resource
import time
import traceback

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host.paths import path_text
from ..._host.threads import thread_pool
from ..._host.workers import Throttle
from ..._http import connection
from ..api.query import retried
from ..api.timestamps import BILLION
from ..formats.shards import DIRECTORY_OPTIONS
from ..formats.sorting import SPILL_DIRECTORY
from .files import Files
from .nodes import TRANSIENT, Nodes
from .out_of_range import OutOfRangeScanner
from .reader import Reader
from .source import Place, Source, Span, checksum  # noqa: F401 (read by type comments)
from .state import BEGAN, OUT_OF_RANGE, State, TimeRange  # noqa: F401 (read by type comments)
from .target import Target

_SHARED_OPTIONS = dict(connection.arguments(8086), **DIRECTORY_OPTIONS)
OPTIONS = dict(
    {name: option for name, option in _SHARED_OPTIONS.items() if name != "host"},
    data_nodes={"type": "list", "elements": "dict", "required": True, "options": connection.ADDRESS},
    databases={"type": "list", "elements": "str"},
    retention_policy={"type": "str"},
    start={"type": "str"},
    end={"type": "str"},
    method={"type": "str", "choices": ["auto", "values"], "default": "auto"},
    backup_port={"type": "int"},
    bandwidth={"type": "float", "default": 0},
    accept={"type": "list", "elements": "str", "default": []},
    patience={"type": "int", "default": 600},
    state_dir={"type": "path", "default": "/var/lib/dbfleet"},
    begin={"type": "bool", "default": True},
    limit={"type": "float", "default": 86400},
    reconnect_timeout={"type": "int", "default": 300},
)

PROGRESS = {
    "shards_total": 0,
    "shards_done": 0,
    "bytes_total": 0,
    "bytes_done": 0,
    "shard": None,
}  # type: dict[str, t.Any]
REPORT_INTERVAL = 1.0
EXPIRY_MARGIN = 60
"""Values that expire within so many seconds are not compared: the target's clock may be ahead."""


class Job(object):
    """The constructor rejects bad input and changes nothing. run() then processes each span that is due.

    A subclass calls plan() in its constructor, and implements results(), process() and conclude().

    record: the results, the progress and the error. It is saved in the state directory, where the module call reads it.
    finished: the spans that earlier transfers have completed, by key.
    """

    NAME = ""
    """What messages call the job."""
    RECORD = ""
    """The name of its record in the state directory."""
    WRITES = False
    """Whether it changes the target."""

    def __init__(self, params, state):
        # type: (dict[str, t.Any], State) -> None
        self.params = params
        self.state = state
        self.throttle = Throttle(params["bandwidth"])
        self.files = Files(self)
        self.accepted = {name.strip() for name in params["accept"]}
        self.servers = connection.targets(params, "data_nodes")
        self.source = Source(params)

        # The first requests fail at once if the target is down. Only the later ones have patience.
        self.target = Target(Nodes(self.servers, 0, time.time, time.sleep))
        self.target.nodes.close()
        self.target.require(self.source.policies)
        self.target.nodes = Nodes(self.servers, params["patience"], time.time, time.sleep)

        # Each kind of job keeps its own scan, so that the comparison does not depend on what the transfer found.
        is_forecast = self.WRITES and state.check_mode
        self._scanner = OutOfRangeScanner(state.read(OUT_OF_RANGE + self.NAME), may_read=not is_forecast)
        # Without a transfer, the target can have the same files as the source, as after the rollback of a join.
        compares_without_transfer = not self.WRITES and not state.read(BEGAN)
        self.source.include_out_of_range(self._scanner, with_their_shard=compares_without_transfer)

        self.readers = [Reader(server) for server in self.servers]
        self.finished = state.finished()
        self.record = self.empty_record()
        self.due = []  # type: list[Span]
        self._reported_at = time.time()
        self._pool = None  # type: t.Any
        self._bytes_before_span = 0
        self._span_bytes = 0

    @staticmethod
    def results():
        # type: () -> dict[str, t.Any]
        """Return the module's results before any work."""
        raise NotImplementedError

    @classmethod
    def empty_record(cls):
        # type: () -> dict[str, t.Any]
        return dict(cls.results(), finished=False, error=None, reason=None, **PROGRESS)

    def plan(self, spans, due):
        # type: (list[Span], list[Span]) -> None
        """Set the spans to process. The others count as done."""
        self.due = due
        bytes_total = sum(span.bytes for span in spans)
        bytes_due = sum(span.bytes for span in due)
        self.record.update(
            shards_total=len(spans),
            shards_done=len(spans) - len(due),
            bytes_total=bytes_total,
            bytes_done=bytes_total - bytes_due,
        )

    def process(self, span):
        # type: (Span) -> None
        """Transfer or compare one span."""
        raise NotImplementedError

    def conclude(self):
        # type: () -> None
        """Complete the record after the last span, or raise the job's error."""
        raise NotImplementedError

    def run(self):
        # type: () -> None
        """Work to the end and record the outcome, whatever it is."""
        try:
            self.state.write(OUT_OF_RANGE + self.NAME, self._scanner.files)
            self.work()
            self.conclude()
        except FleetError as error:
            self.record.update(error.fields("error"), reason=error.facts.get("reason"))
            self.record["acceptable"] = error.facts.get("acceptable", [])
        except EnvironmentError as error:
            remedy = "run as root, and check the free disk space in {0} and {1}".format(
                path_text(self.state.directory), SPILL_DIRECTORY
            )
            failure = FleetError("A file cannot be read or written: {0}".format(error), remedy=remedy)
            self.record.update(failure.fields("error"), reason="state")
        except Exception as error:
            traceback.print_exc()
            self.record.update(error="The {0} ended with {1!r}".format(self.NAME, error), reason="error")
        self.record["finished"] = True
        self.state.write(self.RECORD, self.record)

    def work(self):
        # type: () -> None
        """Process the spans that are due, in order."""
        _soft_limit, hard_limit = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (hard_limit, hard_limit))
        self._pool = thread_pool(len(self.readers))
        try:
            for span in self.due:
                self._stop_if_cancelled()
                self._begin_span(span)
                self.process(span)
                self._end_span()
        finally:
            self._pool.terminate()
            for reader in self.readers:
                reader.close()

    def _begin_span(self, span):
        # type: (Span) -> None
        self.record["shard"] = span.name
        self._bytes_before_span = self.record["bytes_done"]
        self._span_bytes = span.bytes
        self.advance(0)

    def _end_span(self):
        # type: () -> None
        self.record["shard"] = None
        self.record["shards_done"] += 1
        self.record["bytes_done"] = self._bytes_before_span + self._span_bytes

    def advance(self, span_bytes_done):
        # type: (int) -> None
        """Save the progress within the current span, and fail if the job is cancelled. At most once per interval."""
        if time.time() - self._reported_at < REPORT_INTERVAL:
            return
        self._stop_if_cancelled()
        self._reported_at = time.time()
        bytes_done = self._bytes_before_span + min(span_bytes_done, self._span_bytes)
        self.record["bytes_done"] = max(self.record["bytes_done"], bytes_done)
        self.state.write(self.RECORD, self.record)

    def _stop_if_cancelled(self):
        # type: () -> None
        if self.state.is_cancelled():
            problem = "The {0} was canceled, because its run has ended or another has taken over".format(self.NAME)
            raise FleetError(problem, remedy="run again", reason="interrupted")

    def retried(self, action, *arguments):
        # type: (t.Callable[..., t.Any], *t.Any) -> t.Any
        """Return action(*arguments). Repeat it while the target is down or busy, for the seconds of patience."""
        return retried(lambda: action(*arguments), self.params["patience"], TRANSIENT)

    def parallel(self, action, arguments):
        # type: (t.Callable[[t.Any], t.Any], list[t.Any]) -> list[t.Any]
        """Return the action's result for each argument, using as many threads as there are data nodes."""
        return list(self._pool.map(action, arguments))

    def version(self, span):
        # type: (Span) -> str
        """Return a checksum that changes with the values that a span has to contribute. Take it before reading them."""
        retention = self.target.policies[span.place].duration
        return checksum([span.ids, span.files(), self.selected_times(span), retention])

    def selected_times(self, span):
        # type: (Span) -> TimeRange
        """Return the part of a span that the options start and end select."""
        return TimeRange(max(span.first, self.source.first), min(span.last, self.source.last))

    def retained_times(self, span, margin=0):
        # type: (Span, int) -> TimeRange
        """Return the selected part of a span that the target still accepts, and will for margin more seconds."""
        selected = self.selected_times(span)
        retention = self.target.policies[span.place].duration
        if not retention:
            return selected
        oldest = int(time.time() + margin) * BILLION - retention
        return TimeRange(max(selected.first, oldest), selected.last)

    def served(self, readers, place, selections):
        # type: (list[Reader], Place, list[tuple[bytes, int, int]]) -> list[dict[bytes, t.Any]]
        """Return Reader.digests() of each node. The nodes are queried in parallel."""
        return self.parallel(lambda reader: reader.digests(place, selections), readers)
