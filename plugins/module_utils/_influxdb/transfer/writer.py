# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Writes values to a server or cluster over several connections, until each is stored, expired or reported as refused."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re
import threading
import zlib

try:
    from queue import Queue
except ImportError:  # Python 2.7
    from Queue import Queue  # type: ignore[import-not-found, no-redef]

from ansible.module_utils.common.text.converters import to_bytes

from ..._errors import FleetError, name_list
from ..._http import connection
from ..formats import keys
from . import line_protocol
from .line_protocol import Value
from .nodes import FULL, REFUSAL, TOO_FEW, Nodes, write_path

try:
    from typing import Any, Callable, Dict, List, Optional, Sequence, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

BATCH_BYTES, BATCH_VALUES = 1 << 19, 20000
RESENDS = 3
PARTIAL = "partial write: "
DROPPED = re.compile(r" dropped=(\d+)(?: for database: .*)?$")
CONFLICT = re.compile(b'field "(.*)" on measurement "(.*)" is type')
EXPIRED = re.compile(r"points beyond retention policy|dropped [1-9]\d* points outside retention policy")
RELAYED = "error code "
"""Precedes an error that a data node reports for another one."""

ALL, ONE = "all", "one"
"""Consistency levels. With ALL the slowest replica sets the pace. While a node is down, ONE leaves its writes to hinted handoff."""
LENIENT = 300.0
"""Seconds until ALL is tried again. A hung node delays each such request by the write-timeout."""


class Batch(object):
    """The content of one request. Consecutive fields of a series with the same timestamps share their lines."""

    def __init__(self, place, on_refusal):
        # type: (Any, Any) -> None
        self.place, self.on_refusal = place, on_refusal
        self.count = self.size = 0
        self._tables = []  # type: List[Any]

    def continues(self, series, times):
        # type: (bytes, Sequence[int]) -> bool
        return bool(self._tables) and self._tables[-1][:2] == (series, times)

    def add(self, series, field, times, literals, shares):
        # type: (bytes, bytes, Sequence[int], List[bytes], bool) -> None
        if not shares:
            self._tables.append((series, times, []))
            self.size += (len(series) + 21) * len(times)
        self._tables[-1][2].append((field, literals))
        self.size += (len(field) + 2) * len(times) + sum(map(len, literals))
        self.count += len(times)

    def text(self):
        # type: () -> bytes
        return b"".join(line_protocol.lines(*table) for table in self._tables)

    def values(self):
        # type: () -> List[Value]
        return [
            Value(series, field, *point)
            for series, times, fields in self._tables
            for field, column in fields
            for point in zip(times, column)
        ]


class Writer(object):
    """Call begin() and add() for each span, then settle(). stored and expired count values.

    used_handoff: whether some replicas may have their values only in the queues of other nodes.
    """

    def __init__(self, servers, connections, patience, clock, sleep, step=lambda _size: None):
        # type: (List[Dict[str, Any]], int, float, Callable[[], float], Callable[[float], Any], Callable[[int], None]) -> None
        """step(bytes) precedes each request, and may wait."""
        self._step = step
        self.stored = self.expired = 0
        self._batch = Batch(None, None)
        self.used_handoff = False
        self._was_plain = True
        self._clock = clock
        self._lenient_until = clock()
        self._problem = None  # type: Optional[Exception]
        self._counting = threading.Lock()
        self._jobs = Queue(1)  # type: Any
        self._threads = []
        every = [Nodes(servers, patience, clock, sleep, number) for number in range(connections)]
        self._failures = every[0].failures()
        for nodes in every:
            self._threads.append(threading.Thread(target=self._work, args=(nodes,)))
            self._threads[-1].daemon = True
            self._threads[-1].start()

    def ignore_failures(self, nodes):
        # type: (Nodes) -> None
        """Forget the failed remote writes so far, which were not this writer's."""
        self._failing(nodes)

    def begin(self, place, on_refusal):
        # type: (Any, Callable[[str, List[Value]], None]) -> None
        """on_refusal(reason, values) is called from the writer's threads."""
        self._submit()
        self._batch = Batch(place, on_refusal)

    def add(self, series, field, times, literals):
        # type: (bytes, bytes, Sequence[int], List[bytes]) -> None
        if line_protocol.is_plain(series + b" " + field):
            shares = self._was_plain and self._batch.continues(series, times)
            self._append(series, field, times, literals, shares and self._batch.size < 2 * BATCH_BYTES)
            self._was_plain = True
            return
        self._was_plain = False
        for time, literal in zip(times, literals):
            is_open_ended = line_protocol.line_end(line_protocol.line(Value(series, field, time, literal))) is None
            if is_open_ended:
                self._submit()
            self._append(series, field, [time], [literal], False)
            if is_open_ended:
                self._submit()

    def settle(self):
        # type: () -> None
        """Wait until every value is stored or refused."""
        self._submit()
        self._jobs.join()
        self._raise()

    def close(self):
        # type: () -> None
        for _thread in self._threads:
            self._jobs.put(None)
        for thread in self._threads:
            thread.join()

    def _raise(self):
        # type: () -> None
        if self._problem:
            raise self._problem

    def _append(self, series, field, times, literals, shares):
        # type: (bytes, bytes, Sequence[int], List[bytes], bool) -> None
        if not shares and (self._batch.size >= BATCH_BYTES or self._batch.count >= BATCH_VALUES):
            self._submit()
            self._raise()
        self._batch.add(series, field, times, literals, shares)

    def _submit(self):
        # type: () -> None
        if self._batch.count:
            self._step(self._batch.size)
            self._jobs.put(self._batch)
            self._batch = Batch(self._batch.place, self._batch.on_refusal)

    def _work(self, nodes):
        # type: (Nodes) -> None
        for batch in iter(self._jobs.get, None):
            try:
                if not self._problem and self._post(nodes, batch.place, batch.text(), batch.count):
                    self._isolate(nodes, batch, batch.values())
            except Exception as error:
                self._problem = error
            finally:
                self._jobs.task_done()
        nodes.close()

    def _isolate(self, nodes, batch, values):
        # type: (Nodes, Batch, List[Value]) -> None
        """Resend values one per line, in ever smaller requests, until each request is stored or refused as a whole.

        A server drops a whole line for one field, and reports only the first shard that refuses (coordinator/points_writer.go).
        """
        error = self._post(nodes, batch.place, b"".join(map(line_protocol.line, values)), len(values))
        if not error:
            return
        found = DROPPED.search(error)
        dropped = int(found.group(1)) if found else 0
        reason = DROPPED.sub("", error.rpartition(PARTIAL)[2])
        if len(values) not in (1, dropped):
            for part in split(values, error, dropped):
                self._isolate(nodes, batch, part)
        elif EXPIRED.match(reason):
            with self._counting:
                self.expired += len(values)
        else:
            batch.on_refusal(reason, values)

    def _post(self, nodes, place, lines, count):
        # type: (Nodes, Any, bytes, int) -> str
        """Return why the target did not store all values, or ""."""
        level = ONE if self._clock() < self._lenient_until else ALL
        request = ("POST", write_path(place, level), _compressed(lines), {"Content-Encoding": "gzip"})
        reply = nodes.send(*request)
        text = connection.error_text(reply.text)
        if reply.code == 204:
            with self._counting:
                self.stored += count
            return ""
        if FULL.search(text):
            raise _full(self._failing(nodes) if RELAYED in text else [nodes.url], text)
        if text == TOO_FEW and level == ALL:
            # A data node counts only failed remote writes, so resend through the others.
            again, failing = _resend(nodes, request), self._failing(nodes)
            if REFUSAL.search(again):
                return again
            if failing:
                raise _full(failing, text)
            self._lenient_until, self.used_handoff = self._clock() + LENIENT, True
            return self._post(nodes, place, lines, count)
        return text or "HTTP status {0}".format(reply.code)

    def _failing(self, nodes):
        # type: (Nodes) -> List[str]
        """Return the data nodes with failed remote writes since the last call."""
        found, before = nodes.failures(), self._failures
        self._failures = dict(before, **found)
        return sorted(url for url, count in found.items() if count > before.get(url, count))


def _resend(nodes, request):
    # type: (Nodes, Any) -> str
    """Return the error of the next nodes. One that owns the shard may report a field type conflict without its reason (observed)."""
    for _attempt in range(RESENDS):
        nodes.turn()
        text = connection.error_text(nodes.send(*request).text)
        if text != TOO_FEW:
            break
    return text


def split(values, error, dropped):
    # type: (List[Value], str, int) -> Tuple[List[Value], List[Value]]
    """Separate the values that an error seems to be about from the others, or else return two halves."""
    conflict = CONFLICT.search(to_bytes(error))
    if conflict:
        named = {value for value in values if (value.field, keys.parse_series(value.series)[0]) == conflict.groups()}
        values, dropped = sorted(values, key=lambda value: value not in named), len(named)
    elif "retention policy" in error:
        values = sorted(values, key=lambda value: value.time)
    at = dropped if 0 < dropped < len(values) else len(values) // 2
    return values[:at], values[at:]


def _full(failing, text):
    # type: (List[str], str) -> FleetError
    """Return the error for a full disk. failing: the URLs of the affected nodes, if known; text: the server's error."""
    return FleetError(
        "{0} cannot store writes: {1}".format(name_list(failing) or "A data node", text),
        remedy="free disk space there, restart its service, and run again to resume. If the disk is not full, see its log",
        reason="full",
    )


def _compressed(lines):
    # type: (bytes) -> bytes
    """Return gzip at level 1: higher levels cost more CPU time than they save on the network."""
    packer = zlib.compressobj(1, zlib.DEFLATED, 16 + zlib.MAX_WBITS)
    return packer.compress(lines) + packer.flush()
