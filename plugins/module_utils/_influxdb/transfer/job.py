# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Shared base of the transfer and the comparison: their options, and a pass over the spans that records its progress."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import resource
import time
import traceback
from multiprocessing.pool import ThreadPool

from ..._errors import FleetError
from ..._host.paths import path_text
from ..._host.workers import Throttle
from ..._http import connection
from ..api.query import retried
from ..api.timestamps import BILLION
from ..formats.shards import DIRECTORY_OPTIONS
from ..formats.sorting import SPILL_DIRECTORY
from .files import Files
from .nodes import TRANSIENT, Nodes
from .reader import Reader
from .source import Source, checksum
from .strays import Survey
from .target import Target

try:
    from typing import Any, Callable, Dict, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

OPTIONS = dict(
    {name: option for name, option in dict(connection.arguments(8086), **DIRECTORY_OPTIONS).items() if name != "host"},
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
}  # type: Dict[str, Any]
REPORT_INTERVAL = 1.0
EXPIRY_MARGIN = 60
"""Values that expire within so many seconds are not compared: the target's clock may be ahead."""


class Job(object):
    """The constructor rejects bad input and changes nothing. Subclasses call plan(), and implement process() and conclude()."""

    NAME = RECORD = ""
    """What messages call the job, and the name of its document in the state directory."""
    WRITES = False

    def __init__(self, params, state):
        # type: (Dict[str, Any], Any) -> None
        self.params, self.state = params, state
        self.throttle = Throttle(params["bandwidth"])
        self.files = Files(self)
        self.accepted = {name.strip() for name in params["accept"]}
        self.servers = connection.targets(params, "data_nodes")
        self.source = Source(params)
        self.target = Target(Nodes(self.servers, 0, time.time, time.sleep))
        self.target.nodes.close()
        self.target.require(self.source.policies)
        self.target.nodes = Nodes(self.servers, params["patience"], time.time, time.sleep)
        # A forecast reads no files. The comparison has a survey of its own, so that it does not depend on what the transfer found.
        self._survey = Survey(state.read("strays/" + self.NAME), reads=not (self.WRITES and state.check_mode))
        self.source.include_strays(self._survey, with_their_shard=not self.WRITES and not state.read("began"))
        self.readers = [Reader(server) for server in self.servers]
        self.finished = state.finished()
        self.record = self.empty_record()
        self.due = []  # type: List[Any]
        self._reported = time.time()
        self._pool = None  # type: Any
        self._span_bytes = (0, 0)

    @staticmethod
    def results():
        # type: () -> Dict[str, Any]
        """Return the module's results before any work."""
        raise NotImplementedError

    @classmethod
    def empty_record(cls):
        # type: () -> Dict[str, Any]
        return dict(cls.results(), finished=False, error=None, reason=None, **PROGRESS)

    def plan(self, spans, due):
        # type: (List[Any], List[Any]) -> None
        self.due = due
        total, left = (sum(span.bytes for span in some) for some in (spans, due))
        self.record.update(
            shards_total=len(spans), shards_done=len(spans) - len(due), bytes_total=total, bytes_done=total - left
        )

    def process(self, span):
        # type: (Any) -> None
        raise NotImplementedError

    def conclude(self):
        # type: () -> None
        raise NotImplementedError

    def run(self):
        # type: () -> None
        """Work to the end and record the outcome, whatever it is."""
        try:
            self.state.write("strays/" + self.NAME, self._survey.files)
            self.work()
            self.conclude()
        except FleetError as error:
            self.record.update(error=str(error), reason=error.facts.get("reason"))
        except EnvironmentError as error:
            remedy = "run as root, and check the free disk space in {0} and {1}".format(
                path_text(self.state.directory), SPILL_DIRECTORY
            )
            self.record.update(
                error=str(FleetError("A file cannot be read or written: {0}".format(error), remedy=remedy)),
                reason="state",
            )
        except Exception as error:
            traceback.print_exc()
            self.record.update(error="The {0} ended with {1!r}".format(self.NAME, error), reason="error")
        self.record["finished"] = True
        self.state.write(self.RECORD, self.record)

    def work(self):
        # type: () -> None
        open_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (open_files, open_files))
        self._pool = ThreadPool(len(self.readers))
        try:
            for span in self.due:
                self._stop_if_cancelled()
                self.record["shard"], self._span_bytes = span.name, (self.record["bytes_done"], span.bytes)
                self.advance(0)
                self.process(span)
                self.record.update(
                    shard=None, shards_done=self.record["shards_done"] + 1, bytes_done=sum(self._span_bytes)
                )
        finally:
            self._pool.terminate()
            for reader in self.readers:
                reader.close()

    def advance(self, done):
        # type: (int) -> None
        """Report the bytes of the current span that are done."""
        if time.time() - self._reported >= REPORT_INTERVAL:
            self._stop_if_cancelled()
            before, size = self._span_bytes
            self._reported, self.record["bytes_done"] = time.time(), max(
                self.record["bytes_done"], before + min(done, size)
            )
            self.state.write(self.RECORD, self.record)

    def _stop_if_cancelled(self):
        # type: () -> None
        if self.state.is_cancelled():
            raise FleetError("The {0} was superseded by a later run".format(self.NAME), reason="interrupted")

    def retried(self, action, *arguments):
        # type: (Callable[..., Any], *Any) -> Any
        return retried(lambda: action(*arguments), self.params["patience"], TRANSIENT)

    def parallel(self, action, items):
        # type: (Callable[[Any], Any], List[Any]) -> List[Any]
        """Use a thread for each data node."""
        return list(self._pool.map(action, items))

    def version(self, span):
        # type: (Any) -> str
        """Return a checksum that changes with the values that a span has to contribute. Take it before reading them."""
        selected = max(span.first, self.source.first), min(span.last, self.source.last)
        return checksum([span.ids, span.files(), selected, self.target.policies[span.place].duration])

    def times(self, span, margin=0):
        # type: (Any, int) -> Tuple[int, int]
        """Return the first and last selected timestamp that the target still accepts, and will for margin more seconds."""
        duration = self.target.policies[span.place].duration
        oldest = int(time.time() + margin) * BILLION - duration if duration else span.first
        return max(span.first, self.source.first, oldest), min(span.last, self.source.last)

    def served(self, readers, place, selections):
        # type: (List[Reader], Any, List[Any]) -> List[Dict[bytes, Any]]
        """Return the digests of each node, which are queried in parallel."""
        return self.parallel(lambda reader: reader.digests(place, selections), readers)
