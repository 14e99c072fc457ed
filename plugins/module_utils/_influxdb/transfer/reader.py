# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Streams the values that one data node returns."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import re
import time

from ansible.module_utils.common.text.converters import to_bytes

from ..._errors import FleetError
from ..._http.client import HttpClient
from ..._release import is_open_cluster
from ..api import query
from ..api.query import UNQUOTABLE, QueryFailed, halves, quote
from ..api.selection import SERIES_LIMIT, Selection, thinned
from ..formats import keys
from . import digests, line_protocol, msgpack
from .content import CHUNK_SIZE, Chunk
from .nodes import TRANSIENT, Nodes

try:
    from typing import Any, Callable, Dict, Iterable, Iterator, List, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

MSGPACK = "application/x-msgpack"
STATEMENTS_PER_REQUEST = 100


class Reader(object):
    """A selection is (measurement, first, last). is_typed turns False if the server only speaks JSON, as before 1.4."""

    def __init__(self, server):
        # type: (Dict[str, Any]) -> None
        self._http = HttpClient(server, query.SERVER)
        self._server = server
        self._patience = server["patience"]
        self._measurements = {}  # type: Dict[str, Set[bytes]]
        self._series_limit = None  # type: Any
        self._series_counts = {}  # type: Dict[Tuple[str, str], int]
        self.name = self._http.url.partition("://")[2]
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
        # type: (str) -> Set[bytes]
        if database not in self._measurements:
            self._measurements[database] = set(self._listed(database, u"SHOW MEASUREMENTS"))
        return self._measurements[database]

    def digests(self, place, selections):
        # type: (Any, List[Any]) -> Dict[bytes, Any]
        """Return the digest of each selected measurement; None where the server rejects the query."""

        def read(part):
            # type: (List[Any]) -> Dict[bytes, Any]
            found = self._retried(lambda: digests.of(self._chunks(part)))
            return {one.measurement: found.get(one.measurement, digests.EMPTY) for one in part}

        result = dict.fromkeys(selection[0] for selection in selections)
        for found in query.read_in_parts(_requests(place, selections), read, lambda part, _failure: halves(part)):
            result.update(found)
        return result

    def read(self, place, selections, consume):
        # type: (Any, List[Any], Callable[[Iterable[Chunk]], None]) -> None
        """Pass every selected value to consume at least once, in smaller queries if the server rejects a large one."""

        def read(part):
            # type: (List[Selection]) -> None
            self._retried(lambda: consume(self._chunks(part)))

        list(query.read_in_parts(_requests(place, selections), read, self._split))

    def _split(self, part, failure):
        # type: (List[Selection], QueryFailed) -> List[List[Selection]]
        try:
            parts = halves(part) or [[one] for one in part[0].smaller(failure, self._series_keys)]
        except QueryFailed as listing_failure:
            parts, failure = [], listing_failure
        if not parts:
            raise QueryFailed(
                "{0}, measurement {1}: {2}".format(self.name, keys.printable(part[0].measurement), failure.error)
            )
        return parts

    def _series_keys(self, selection):
        # type: (Selection) -> List[str]
        def sample():
            # type: () -> List[bytes]
            found = self._series(selection.database, [_show_series(selection)])
            return thinned(row[-1] for _number, series in found for row in series.get(b"values") or ())[0]

        return [key.decode("utf-8", "replace") for key in self._retried(sample)]

    def _listed(self, database, statement):
        # type: (str, str) -> List[bytes]
        """Return the last column of a SHOW statement."""
        found = self._retried(lambda: list(self._series(database, [statement])))
        return sorted({row[-1] for _number, series in found for row in series.get(b"values") or ()})

    def _retried(self, action):
        # type: (Callable[[], Any]) -> Any
        def attempt():
            # type: () -> Any
            try:
                return action()
            except FleetError:
                self.close()  # the rest of the response is unread
                raise

        return query.retried(attempt, self._patience, TRANSIENT)

    def _enforce_series_limit(self, selection):
        # type: (Selection) -> None
        """InfluxDB Cluster drops the error of a remote shard that exceeds the limit, and returns the rest as if it were complete."""
        if self._series_limit is None:
            self._series_limit = self._cluster_series_limit()
        if self._series_limit:
            listing = selection.database, u"{0} LIMIT {1}".format(_show_series(selection), self._series_limit + 1)
            if listing not in self._series_counts:
                self._series_counts[listing] = len(self._listed(*listing))
            if self._series_counts[listing] > self._series_limit:
                raise QueryFailed(SERIES_LIMIT + " limit exceeded")

    def _cluster_series_limit(self):
        # type: () -> int
        """Return max-select-series of InfluxDB Cluster; 0 for other products."""
        with contextlib.closing(Nodes([self._server], self._patience, time.time, time.sleep)) as node:
            found = node.diagnostics()
        return int(found.get(SERIES_LIMIT, 0)) if is_open_cluster(found.get("Version", "")) else 0

    def _chunks(self, selections):
        # type: (List[Selection]) -> Iterator[Chunk]
        for selection in selections:
            self._enforce_series_limit(selection)
        for number, found in self._series(selections[0].database, [_select(one) for one in selections]):
            name = found[b"name"]
            if (
                self.is_typed and name != selections[number].measurement
            ):  # a pattern for invalid UTF-8 matches similar names too
                continue
            series = line_protocol.series_key(name, found.get(b"tags", {}).items())
            columns = list(zip(*found[b"values"]))
            for field, values in zip(found[b"columns"][1:], columns[1:]):
                if None not in values:
                    yield Chunk(name, series, field, columns[0], values)
                elif values.count(None) < len(values):
                    yield Chunk(
                        name, series, field, *zip(*[point for point in zip(columns[0], values) if point[1] is not None])
                    )

    def _series(self, database, statements):
        # type: (str, List[str]) -> Iterator[Tuple[int, Dict[bytes, Any]]]
        """Yield each part of a series with the index of its statement. A chunked response is not cut off at max-row-limit."""
        form = query.encode_form(
            {"q": u";".join(statements), "db": database, "chunked": "true", "chunk_size": CHUNK_SIZE}
        )
        last, is_complete = len(statements) - 1, False
        with self._http.stream("POST", "/query", form, dict(query.FORM, Accept=MSGPACK)) as response:
            for result in self._results(response):
                number = result.get(b"statement_id", last)
                is_complete = number == last and not result.get(b"partial")
                for series in result.get(b"series") or ():
                    yield number, series
        if not is_complete:
            raise QueryFailed("the response is incomplete")

    def _results(self, response):
        # type: (Any) -> Iterator[Dict[bytes, Any]]
        pieces = query.body_of(response, self._http.url)
        is_packed = response.getheader("Content-Type") == MSGPACK
        if response.status == 200:
            self.is_typed = is_packed
        try:
            for document in (
                msgpack.Decoder(response.read) if is_packed else (_from_json(one) for one in query.documents(pieces))
            ):
                for result in document.get(b"results") or [document]:
                    if b"error" in result:
                        raise QueryFailed(keys.printable(result[b"error"]))
                    yield result
        except (ValueError, AttributeError) as error:
            raise QueryFailed("HTTP status {0}: {1}".format(response.status, error))


def _requests(place, selections):
    # type: (Any, List[Any]) -> List[List[Selection]]
    found = [Selection.of(place, name, first, last + 1) for name, first, last in selections]
    return [found[start : start + STATEMENTS_PER_REQUEST] for start in range(0, len(found), STATEMENTS_PER_REQUEST)]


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
    escaped = re.sub(u"[\0-\x7f]", lambda match: u"\\x{0:02x}".format(ord(match.group())), text)
    return u"/^{0}$/".format(escaped.replace(u"\ufffd", u".+"))


def _from_json(value):
    # type: (Any) -> Any
    """Convert to the shape that the MessagePack decoder produces."""
    if isinstance(value, list):
        return [_from_json(item) for item in value]
    if not isinstance(value, dict):
        return to_bytes(value, nonstring="passthru")
    found = {to_bytes(key): _from_json(item) for key, item in value.items()}
    if isinstance(found.get(b"values"), list):
        found[b"values"] = list(zip(*map(_one_type, zip(*found[b"values"]))))
    return found


def _one_type(values):
    # type: (Any) -> Any
    """JSON writes a whole float like an integer."""
    has_floats = any(isinstance(value, float) for value in values)
    return [None if value is None else float(value) for value in values] if has_floats else values
