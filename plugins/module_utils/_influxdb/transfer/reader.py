# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Streams the values that one data node returns, as the same chunks that content.py reads from the source's files.

A response counts only if it reaches the end of its last statement, so a truncated one never passes for fewer values.
A wide measurement is read in parts, and a query that the server rejects is split further. If that does not help,
digests() returns None for the measurement, and read() raises QueryFailed.

Responses are requested in MessagePack. A server before 1.4 responds in JSON, which writes a whole float like an integer
and cannot carry invalid UTF-8.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import functools
import re
import time

from ansible.module_utils.common.text.converters import to_bytes

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._http.client import HttpClient
from ..._release import is_open_cluster
from ..api import live, query
from ..api.query import UNQUOTABLE, QueryFailed, halves, quote
from ..api.selection import SERIES_LIMIT, Selection, thinned
from ..api.splitter import Splitter
from ..formats import keys
from . import digests, line_protocol, msgpack
from .content import CHUNK_SIZE, Chunk
from .nodes import TRANSIENT, NodeApi, Nodes

MSGPACK = "application/x-msgpack"
STATEMENTS_PER_REQUEST = 100
UNLIMITED = 0


class Reader(object):
    """Callers select values with tuples of measurement, first and last timestamp.

    name: the node's host and port. is_typed: turns False if the server responds in JSON.
    """

    def __init__(self, server):
        # type: (dict[str, t.Any]) -> None
        self._http = HttpClient(server, query.SERVER)
        self._server = server
        self._splitter = Splitter(NodeApi(server))
        self._patience = server["patience"]
        self._measurements = {}  # type: dict[str, set[bytes]]
        self._series_limit = None  # type: t.Optional[int]  # until it is first needed
        self._series_counts = {}  # type: dict[tuple[str, str], int]
        _scheme, _separator, self.name = self._http.url.partition("://")
        self.is_typed = True

    def close(self):
        # type: () -> None
        self._http.close()

    def is_up(self):
        # type: () -> bool
        self.close()  # the server may have dropped an idle connection
        try:
            return bool(self._http.send("GET", "/ping").code < 500)
        except FleetError:
            return False

    def measurements(self, database):
        # type: (str) -> set[bytes]
        """Return the measurements of a database, as they were at the first call."""
        if database not in self._measurements:
            self._measurements[database] = self._show(database, u"SHOW MEASUREMENTS")
        return self._measurements[database]

    def digests(self, place, selections):
        # type: (t.Any, list[tuple[bytes, int, int]]) -> dict[bytes, t.Any]
        """Return the digest of each selected measurement; None where the server rejects the query."""
        rejected = set()  # type: set[bytes]

        def read(request):
            # type: (list[Selection]) -> dict[bytes, t.Any]
            served = self._retried(lambda: digests.of(self._chunks(request)))
            names = [selection.measurement for selection in request]
            return {name: served.get(name, digests.EMPTY) for name in names}

        def split(request, _failure):
            # type: (list[Selection], QueryFailed) -> list[list[Selection]]
            if len(request) == 1:
                rejected.add(request[0].measurement)
            return halves(request)

        totals = {name: digests.EMPTY for name, _first, _last in selections}
        for part in query.read_in_parts(self._requests(place, selections), read, split):
            for name, digest in part.items():
                totals[name] = digests.combined(totals[name], digest)
        return {name: None if name in rejected else digest for name, digest in totals.items()}

    def read(self, place, selections, consume):
        # type: (t.Any, list[tuple[bytes, int, int]], t.Callable[[t.Iterable[Chunk]], None]) -> None
        """Pass every selected value to consume at least once, in smaller queries if the server rejects a large one."""

        def read(request):
            # type: (list[Selection]) -> None
            self._retried(lambda: consume(self._chunks(request)))

        for _result in query.read_in_parts(self._requests(place, selections), read, self._split):
            pass  # iterating sends the queries

    def _requests(self, place, selections):
        # type: (t.Any, list[tuple[bytes, int, int]]) -> list[list[Selection]]
        """Return the parts of a caller's selections in groups, one for each request. The server runs one at a time."""
        parts = []  # type: list[Selection]
        for name, first, last in selections:
            whole = Selection.of(place, name, first, last + 1)
            parts += self._retried(functools.partial(self._splitter.parts, whole))
        starts = range(0, len(parts), STATEMENTS_PER_REQUEST)
        return [parts[start : start + STATEMENTS_PER_REQUEST] for start in starts]

    def _split(self, request, failure):
        # type: (list[Selection], QueryFailed) -> list[list[Selection]]
        """Return smaller requests for a rejected one: with fewer statements, or else with fewer series or less time."""
        if len(request) > 1:
            return halves(request)
        selection = request[0]
        try:
            smaller = selection.smaller(failure, self._series_keys)
        except QueryFailed as listing_failure:
            smaller = []
            failure = listing_failure
        if not smaller:
            measurement = keys.printable(selection.measurement)
            raise QueryFailed("{0}, measurement {1}: {2}".format(self.name, measurement, failure.error))
        return [[part] for part in smaller]

    def _series_keys(self, selection):
        # type: (Selection) -> list[str]
        """Return an evenly spaced sample of the keys of a selection's series."""

        def sample():
            # type: () -> list[bytes]
            kept, _weight = thinned(self._last_column(selection.database, _show_series(selection)))
            return kept

        return [key.decode("utf-8", "replace") for key in self._retried(sample)]

    def _show(self, database, statement):
        # type: (str, str) -> set[bytes]
        """Return the names that a SHOW statement lists."""
        return self._retried(lambda: set(self._last_column(database, statement)))

    def _last_column(self, database, statement):
        # type: (str, str) -> t.Iterator[bytes]
        for _number, table in self._tables(database, [statement]):
            for row in table.get(b"values") or ():
                yield row[-1]

    def _retried(self, action):
        # type: (t.Callable[[], t.Any]) -> t.Any
        """Return the result of an action. Repeat it while the node is down or busy, for the seconds of patience."""

        def attempt():
            # type: () -> t.Any
            try:
                return action()
            except FleetError:
                self.close()  # the rest of the response is unread
                raise

        return query.retried(attempt, self._patience, TRANSIENT)

    def _enforce_series_limit(self, selection):
        # type: (Selection) -> None
        """Raise QueryFailed in the server's place if a selection exceeds max-select-series of InfluxDB Cluster.

        That product drops the error of a remote shard that exceeds the limit, and returns the rest as if complete.
        """
        if self._series_limit is None:
            self._series_limit = self._cluster_series_limit()
        if self._series_limit == UNLIMITED:
            return
        statement = u"{0} LIMIT {1}".format(_show_series(selection), self._series_limit + 1)
        key = (selection.database, statement)
        if key not in self._series_counts:
            self._series_counts[key] = len(self._show(selection.database, statement))
        if self._series_counts[key] > self._series_limit:
            raise QueryFailed(SERIES_LIMIT + " limit exceeded")

    def _cluster_series_limit(self):
        # type: () -> int
        """Return max-select-series of InfluxDB Cluster; UNLIMITED for other products."""
        with contextlib.closing(Nodes([self._server], self._patience, time.time, time.sleep)) as node:
            diagnostics = node.diagnostics()
        if not is_open_cluster(diagnostics.get("Version", "")):
            return UNLIMITED
        return int(diagnostics.get(SERIES_LIMIT, UNLIMITED))

    def _chunks(self, selections):
        # type: (list[Selection]) -> t.Iterator[Chunk]
        """Query some selections of one database in one request, and yield their values."""
        for selection in selections:
            self._enforce_series_limit(selection)
        statements = [_select(selection) for selection in selections]
        for number, table in self._tables(selections[0].database, statements):
            measurement = table[b"name"]
            # The pattern for a name with invalid UTF-8 matches similar names too.
            if self.is_typed and measurement != selections[number].measurement:
                continue
            series = line_protocol.series_key(measurement, table.get(b"tags", {}).items())
            columns = list(zip(*table[b"values"]))
            # The first column has the times. A field is None in the rows where only other fields have a value.
            for field, values in zip(table[b"columns"][1:], columns[1:]):
                times = columns[0]
                if None not in values:
                    yield Chunk(measurement, series, field, times, values)
                elif values.count(None) < len(values):
                    points = [(timestamp, value) for timestamp, value in zip(times, values) if value is not None]
                    own_times, own_values = zip(*points)
                    yield Chunk(measurement, series, field, own_times, own_values)

    def _tables(self, database, statements):
        # type: (str, list[str]) -> t.Iterator[tuple[int, dict[bytes, t.Any]]]
        """Yield each series of a response, or part of one, with the index of its statement."""
        text = u";".join(statements)
        live.admit(text)
        # A chunked response is not cut off at max-row-limit.
        parameters = {"q": text, "db": database, "chunked": "true", "chunk_size": CHUNK_SIZE}
        form = query.encode_form(parameters)
        last_number = len(statements) - 1
        is_complete = False
        with self._http.stream("POST", "/query", form, dict(query.FORM, Accept=MSGPACK)) as response:
            for result in self._results(response):
                number = result.get(b"statement_id", last_number)
                is_complete = number == last_number and not result.get(b"partial")
                for table in result.get(b"series") or ():
                    yield number, table
        if not is_complete:
            raise QueryFailed("the response is incomplete")

    def _results(self, response):
        # type: (t.Any) -> t.Iterator[dict[bytes, t.Any]]
        """Yield the results in a response of either format. Raises QueryFailed for an error, or for malformed data."""
        body = query.body_of(response, self._http.url)
        is_msgpack = response.getheader("Content-Type") == MSGPACK
        if response.status == 200:
            self.is_typed = is_msgpack
        try:
            if is_msgpack:
                documents = msgpack.Decoder(response.read)  # type: t.Iterable[t.Any]
            else:
                documents = (_from_json(document) for document in query.documents(body))
            for document in documents:
                # An error of the whole request stands in the document itself.
                results = document.get(b"results") or [document]
                for result in results:
                    if b"error" in result:
                        raise QueryFailed(keys.printable(result[b"error"]))
                    yield result
        except (ValueError, AttributeError) as error:
            raise QueryFailed("HTTP status {0}: {1}".format(response.status, error))


def _select(selection):
    # type: (Selection) -> str
    source = u"{0}.{1}".format(quote(selection.database, selection.policy), _measurement(selection.measurement))
    return selection.select(u"*::field", source) + u" GROUP BY *"


def _show_series(selection):
    # type: (Selection) -> str
    return u"SHOW SERIES FROM " + _measurement(selection.measurement) + selection.condition(u"WHERE")


def _measurement(name):
    # type: (bytes) -> str
    """Return an identifier, or a pattern for a name that no identifier can express."""
    text = name.decode("utf-8", "replace")
    if not UNQUOTABLE.search(text):
        return quote(name)
    # Each ASCII character stands as its code, and each invalid sequence as a wildcard.
    escaped = re.sub(u"[\0-\x7f]", lambda match: u"\\x{0:02x}".format(ord(match.group())), text)
    return u"/^{0}$/".format(escaped.replace(u"\ufffd", u".+"))


def _from_json(value):
    # type: (t.Any) -> t.Any
    """Convert to the shape that the MessagePack decoder produces."""
    if isinstance(value, list):
        return [_from_json(element) for element in value]
    if not isinstance(value, dict):
        return to_bytes(value, nonstring="passthru")
    converted = {to_bytes(key): _from_json(element) for key, element in value.items()}
    rows = converted.get(b"values")
    if isinstance(rows, list):
        columns = [_with_one_type(column) for column in zip(*rows)]
        converted[b"values"] = list(zip(*columns))
    return converted


def _with_one_type(column):
    # type: (t.Sequence[t.Any]) -> t.Sequence[t.Any]
    """Make all numbers of a column floats if any is one. JSON writes a whole float like an integer."""
    if not any(isinstance(value, float) for value in column):
        return column
    return [None if value is None else float(value) for value in column]
