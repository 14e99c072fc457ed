# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Writes values to a server or cluster over several connections, until each is stored, expired or reported as refused.

Values are collected in batches, and each batch is one request. If the target does not store all of a batch, its values
are sent again in ever smaller requests, until each request is stored or refused as a whole. One bad value therefore
costs no other. Any other failure, such as a full disk, stops all writes; settle() raises it, if add() has not already.

Writes use the consistency level ALL. While a data node is down they fall back to ONE, and a value that counts as stored
may then be only in the hinted handoff queue for that node. The writer trusts the responses, and reads no value back.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re
import threading
import zlib

from ansible.module_utils.common.text.converters import to_bytes

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, name_list
from ..._http import connection
from ..._stdlib import Queue
from ..formats import keys
from . import line_protocol
from .line_protocol import Value
from .nodes import FULL, REFUSAL, TOO_FEW, Nodes, write_path

BATCH_BYTES = 1 << 19
BATCH_VALUES = 20000
LINE_OVERHEAD = 21
"""Approximate bytes of a line's timestamp and line break."""
FIELD_OVERHEAD = 2
"""The separator before a field's name, and the equals sign after it."""
RESENDS = 3

PARTIAL = "partial write: "
DROPPED = re.compile(r" dropped=(\d+)(?: for database: .*)?$")
CONFLICT = re.compile(b'field "(.*)" on measurement "(.*)" is type')
EXPIRED = re.compile(r"points beyond retention policy|dropped [1-9]\d* points outside retention policy")
RELAYED = "error code "
"""Precedes an error that a data node reports for another one."""

ALL = "all"
"""The consistency level at which the slowest replica sets the pace."""
ONE = "one"
"""The consistency level that leaves the writes for a node that is down to hinted handoff."""
FALLBACK_SECONDS = 300.0
"""How long ONE is used until ALL is tried again. A hung node delays each such request by the write-timeout."""

GZIP_FORMAT = 16 + zlib.MAX_WBITS
GZIP_LEVEL = 1
"""Higher levels cost more CPU time than they save on the network."""


class Batch(object):
    """The content of one request. Consecutive fields of a series with the same timestamps share their lines.

    count: the number of values. size: the approximate bytes of text().
    """

    def __init__(self, place, on_refusal):
        # type: (t.Any, t.Any) -> None
        self.place = place
        self.on_refusal = on_refusal
        self.count = 0
        self.size = 0
        # A table is a series, its timestamps, and the name and the literals of each field.
        self._tables = []  # type: list[tuple[bytes, t.Sequence[int], list[tuple[bytes, list[bytes]]]]]

    def continues(self, series, times):
        # type: (bytes, t.Sequence[int]) -> bool
        """Return whether the last field that was added has this series and these timestamps."""
        if not self._tables:
            return False
        last_series, last_times, _fields = self._tables[-1]
        return (last_series, last_times) == (series, times)

    def add(self, series, field, times, literals, shares_lines):
        # type: (bytes, bytes, t.Sequence[int], list[bytes], bool) -> None
        if not shares_lines:
            self._tables.append((series, times, []))
            self.size += (len(series) + LINE_OVERHEAD) * len(times)
        _series, _times, fields = self._tables[-1]
        fields.append((field, literals))
        self.size += (len(field) + FIELD_OVERHEAD) * len(times) + sum(map(len, literals))
        self.count += len(times)

    def text(self):
        # type: () -> bytes
        return b"".join(line_protocol.lines(series, times, fields) for series, times, fields in self._tables)

    def values(self):
        # type: () -> list[Value]
        values = []
        for series, times, fields in self._tables:
            for field, literals in fields:
                values += [Value(series, field, time, literal) for time, literal in zip(times, literals)]
        return values


class Writer(object):
    """Call begin() and add() for each span, then settle(), and close() in any case.

    stored, expired: numbers of values.
    used_handoff: whether some replicas may have their values only in the queues of other nodes.
    """

    def __init__(self, servers, connections, patience, clock, sleep, throttle=lambda _size: None):
        # type: (list[dict[str, t.Any]], int, float, t.Callable[[], float], t.Callable[[float], t.Any], t.Callable[[int], None]) -> None
        """throttle(bytes) precedes each batch, and may wait."""
        self.stored = 0
        self.expired = 0
        self.used_handoff = False
        self._throttle = throttle
        self._clock = clock
        self._batch = Batch(None, None)
        self._was_plain = True
        self._fallback_until = clock()
        self._error = None  # type: t.Optional[Exception]
        self._counting = threading.Lock()
        self._queue = Queue(1)  # type: Queue[t.Optional[Batch]]

        nodes_by_thread = [Nodes(servers, patience, clock, sleep, first=number) for number in range(connections)]
        self._failures = nodes_by_thread[0].failures()
        self._threads = []
        for nodes in nodes_by_thread:
            thread = threading.Thread(target=self._work, args=(nodes,))
            thread.daemon = True
            self._threads.append(thread)
            thread.start()

    def ignore_failures(self, nodes):
        # type: (Nodes) -> None
        """Forget the failed remote writes so far, which were not this writer's."""
        self._newly_failing(nodes)

    def begin(self, place, on_refusal):
        # type: (t.Any, t.Callable[[str, list[Value]], None]) -> None
        """Direct the following values to a place. on_refusal(reason, values) is called from the writer's threads."""
        self._submit()
        self._batch = Batch(place, on_refusal)

    def add(self, series, field, times, literals):
        # type: (bytes, bytes, t.Sequence[int], list[bytes]) -> None
        """Add values of one field. This waits while all connections are busy."""
        if line_protocol.is_plain(series + b" " + field):
            can_share = self._was_plain and self._batch.continues(series, times)
            # A batch may outgrow its limit so that fields can share lines, but only up to twice that.
            shares_lines = can_share and self._batch.size < 2 * BATCH_BYTES
            self._append(series, field, times, literals, shares_lines)
            self._was_plain = True
            return

        self._was_plain = False
        for time, literal in zip(times, literals):
            line = line_protocol.line(Value(series, field, time, literal))
            # A line whose end the server does not find would swallow the next, so it gets a request of its own.
            is_open_ended = line_protocol.line_end(line) is None
            if is_open_ended:
                self._submit()
            self._append(series, field, [time], [literal], shares_lines=False)
            if is_open_ended:
                self._submit()

    def settle(self):
        # type: () -> None
        """Wait until every value is stored, expired or refused."""
        self._submit()
        self._queue.join()
        self._raise_thread_error()

    def close(self):
        # type: () -> None
        """End the threads, after the batches that were submitted."""
        for _thread in self._threads:
            self._queue.put(None)
        for thread in self._threads:
            thread.join()

    def _raise_thread_error(self):
        # type: () -> None
        if self._error:
            raise self._error

    def _append(self, series, field, times, literals, shares_lines):
        # type: (bytes, bytes, t.Sequence[int], list[bytes], bool) -> None
        is_full = self._batch.size >= BATCH_BYTES or self._batch.count >= BATCH_VALUES
        if is_full and not shares_lines:
            self._submit()
            self._raise_thread_error()
        self._batch.add(series, field, times, literals, shares_lines)

    def _submit(self):
        # type: () -> None
        """Pass the batch to the threads unless it is empty, and begin another for the same place."""
        if self._batch.count:
            self._throttle(self._batch.size)
            self._queue.put(self._batch)
            self._batch = Batch(self._batch.place, self._batch.on_refusal)

    def _work(self, nodes):
        # type: (Nodes) -> None
        """Write batches until None arrives. After an error in any thread, discard them so that no caller hangs."""
        while True:
            batch = self._queue.get()
            if batch is None:
                break
            try:
                if not self._error:
                    self._write(nodes, batch)
            except Exception as error:
                self._error = error
            finally:
                self._queue.task_done()
        nodes.close()

    def _write(self, nodes, batch):
        # type: (Nodes, Batch) -> None
        error = self._post(nodes, batch.place, batch.text(), batch.count)
        if error:
            self._isolate(nodes, batch, batch.values())

    def _isolate(self, nodes, batch, values):
        # type: (Nodes, Batch, list[Value]) -> None
        """Resend values one per line, in ever smaller requests, until each request is stored or refused as a whole.

        A server drops a whole line for one field, and reports only the first shard that refuses
        (coordinator/points_writer.go).
        """
        lines = b"".join([line_protocol.line(value) for value in values])
        error = self._post(nodes, batch.place, lines, len(values))
        if not error:
            return

        match = DROPPED.search(error)
        dropped = int(match.group(1)) if match else 0
        is_all_refused = len(values) == 1 or len(values) == dropped
        if not is_all_refused:
            for part in split(values, error, dropped):
                self._isolate(nodes, batch, part)
            return

        _before, _partial, reason = error.rpartition(PARTIAL)
        reason = DROPPED.sub("", reason)
        if EXPIRED.match(reason):
            with self._counting:
                self.expired += len(values)
        else:
            batch.on_refusal(reason, values)

    def _post(self, nodes, place, lines, count):
        # type: (Nodes, t.Any, bytes, int) -> str
        """Write lines with so many values. Return "" if the target stored all of them, and otherwise its error."""
        level = ONE if self._clock() < self._fallback_until else ALL
        request = ("POST", write_path(place, level), _gzipped(lines), {"Content-Encoding": "gzip"})
        reply = nodes.send(*request)
        error = connection.error_text(reply.text)
        if reply.code == 204:
            with self._counting:
                self.stored += count
            return ""

        if FULL.search(error):
            if RELAYED in error:
                raise _disk_full(self._newly_failing(nodes), error)
            raise _disk_full([nodes.url], error)

        if error == TOO_FEW and level == ALL:
            # Some replica did not store the lines: it refused them, cannot write, or is down.
            # A data node counts only failed remote writes, so resend through the others.
            error_of_others = _resend(nodes, request)
            failing = self._newly_failing(nodes)
            if REFUSAL.search(error_of_others):
                return error_of_others
            if failing:
                raise _disk_full(failing, error)
            self._fallback_until = self._clock() + FALLBACK_SECONDS
            self.used_handoff = True
            return self._post(nodes, place, lines, count)

        return error or "HTTP status {0}".format(reply.code)

    def _newly_failing(self, nodes):
        # type: (Nodes) -> list[str]
        """Return the URLs of the data nodes with failed remote writes since the last call."""
        current = nodes.failures()
        before = self._failures
        self._failures = dict(before, **current)
        return sorted(url for url in current if url in before and current[url] > before[url])


def _resend(nodes, request):
    # type: (Nodes, t.Any) -> str
    """Send a request through the next nodes until one says more than TOO_FEW. Return the last error, if any."""
    # A node that owns the shard may report a field type conflict without its reason (observed).
    for _attempt in range(RESENDS):
        nodes.turn()
        error = connection.error_text(nodes.send(*request).text)
        if error != TOO_FEW:
            return error
    return TOO_FEW


def split(values, error, dropped):
    # type: (list[Value], str, int) -> tuple[list[Value], list[Value]]
    """Separate the values that an error seems to be about from the others, or else return two halves.

    dropped: how many the server has reported as dropped, or 0. A wrong guess only costs further requests.
    """
    suspect_count = dropped
    conflict = CONFLICT.search(to_bytes(error))
    if conflict:
        field, measurement = conflict.groups()
        suspects = []
        others = []
        for value in values:
            own_measurement, _tags = keys.parse_series(value.series)
            if value.field == field and own_measurement == measurement:
                suspects.append(value)
            else:
                others.append(value)
        values = suspects + others
        suspect_count = len(set(suspects))
    elif "retention policy" in error:
        values = sorted(values, key=lambda value: value.time)  # the oldest have expired

    cut = suspect_count if 0 < suspect_count < len(values) else len(values) // 2
    return values[:cut], values[cut:]


def _disk_full(failing, error):
    # type: (list[str], str) -> FleetError
    """Return the error for a full disk. failing: the URLs of the affected nodes, if known. error: the server's."""
    return FleetError(
        "{0} cannot store writes: {1}".format(name_list(failing) or "A data node", error),
        remedy="free disk space there, restart its service, and run again to resume. If the disk is not full, see its log",
        reason="full",
    )


def _gzipped(lines):
    # type: (bytes) -> bytes
    compressor = zlib.compressobj(GZIP_LEVEL, zlib.DEFLATED, GZIP_FORMAT)
    return compressor.compress(lines) + compressor.flush()
