# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Streams the values that one data node returns."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import json
import re
import time

try:
    from urllib.parse import urlencode
except ImportError:  # Python 2.7
    from urllib import urlencode  # type: ignore[attr-defined, no-redef]

from ansible.module_utils.common.text.converters import to_bytes, to_text

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._http.client import HttpClient
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.client import literal, quote
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_data.api import QueryFailed
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_data.probes import UNSPEAKABLE
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_transfer import digests, line_protocol, msgpack
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_transfer.content import CHUNK_SIZE, Chunk
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_transfer.nodes import (
    FORM,
    SERVER,
    Nodes,
    rejected,
    retried,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._release import is_open_cluster
from ansible_collections.dbfleet.upgrade.plugins.module_utils._tsm import keys

try:
    from typing import Any, Callable, Dict, Iterable, Iterator, List, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

MSGPACK = "application/x-msgpack"
STATEMENTS_PER_REQUEST = 100
TAG_VALUES_PER_QUERY = 200
SERIES_LIMIT = "max-select-series"
MAX_SPLITS = 12
"""How often a time range is halved to get within a server's query limits."""


class Reader(object):
    """A selection is (measurement, first, last). is_typed turns False if the server only speaks JSON, as before 1.4."""

    def __init__(self, server):
        # type: (Dict[str, Any]) -> None
        self._http = HttpClient(server, SERVER)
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
        if len(selections) <= STATEMENTS_PER_REQUEST:
            try:
                found = self._retried(lambda: digests.of(self._chunks(place, selections)))
                return {name: found.get(name, digests.EMPTY) for name, _first, _last in selections}
            except QueryFailed:
                if len(selections) == 1:
                    return {selections[0][0]: None}
        half = len(selections) // 2
        return {name: one for part in (selections[:half], selections[half:]) for name, one in self.digests(place, part).items()}

    def read(self, place, selections, consume):
        # type: (Any, List[Any], Callable[[Iterable[Chunk]], None]) -> None
        """Pass every selected value to consume at least once, in smaller queries if the server rejects a large one."""
        if len(selections) == 1:
            try:
                self._read_part(place, selections[0], [], consume, 0)
            except QueryFailed as failure:
                raise QueryFailed("{0}, measurement {1}: {2}".format(self.name, keys.printable(selections[0][0]), failure.error))
        elif len(selections) > STATEMENTS_PER_REQUEST or self._attempt(place, selections, [], consume):
            for part in (selections[: len(selections) // 2], selections[len(selections) // 2 :]):
                self.read(place, part, consume)

    def _attempt(self, place, selections, tags, consume):
        # type: (Any, List[Any], List[Any], Callable[[Iterable[Chunk]], None]) -> Any
        """Return the server's rejection, or None."""
        try:
            self._retried(lambda: consume(self._chunks(place, selections, tags)))
        except QueryFailed as failure:
            return failure
        return None

    def _read_part(self, place, selection, tags, consume, splits):
        # type: (Any, Any, List[Any], Callable[[Iterable[Chunk]], None], int) -> None
        """Read the series that match tags, a list of (key, values). Split by tag for the series limit, by time for the others."""
        failure, (name, first, last) = self._attempt(place, [selection], tags, consume), selection
        if not failure:
            return
        parts = []  # type: List[Any]
        if SERIES_LIMIT in failure.error:
            parts = [(selection, narrower, splits) for narrower in self._split_tags(place.database, name, tags)]
        elif failure.is_limit and first < last and splits < MAX_SPLITS:
            middle = (first + last) // 2
            parts = [((name,) + times, tags, splits + 1) for times in ((first, middle), (middle + 1, last))]
        if not parts:
            raise failure
        for part, narrower, depth in parts:
            self._read_part(place, part, narrower, consume, depth)

    def _split_tags(self, database, name, tags):
        # type: (str, bytes, List[Any]) -> List[List[Any]]
        """Halve the values of the last tag key, or partition by the next key. SLIMIT would not do: the limit is checked before it."""
        if tags and len(tags[-1][1]) > 1:
            fixed, (key, values) = tags[:-1], tags[-1]
        else:
            source = u"FROM " + _measurement(name)
            unused = [one for one in self._listed(database, u"SHOW TAG KEYS " + source) if one not in dict(tags) and _is_speakable(one)]
            if not unused:
                return []
            fixed, key = tags, unused[0]
            statement = u"SHOW TAG VALUES {0} WITH KEY = {1}{2}".format(source, quote(to_text(key)), _where(tags))
            values = [b""] + self._listed(database, statement)
        size = min(TAG_VALUES_PER_QUERY, (len(values) + 1) // 2)
        return [fixed + [(key, values[start : start + size])] for start in range(0, len(values), size)]

    def _listed(self, database, statement):
        # type: (str, str) -> List[bytes]
        """Return the last column of a SHOW statement."""
        found = self._retried(lambda: list(self._series(database, [statement])))
        return sorted({row[-1] for _number, series in found for row in series.get(b"values") or ()})

    def _retried(self, action):
        # type: (Callable[[], Any]) -> Any
        return retried(action, self._patience, self.close)

    def _enforce_series_limit(self, database, name, tags):
        # type: (str, bytes, Any) -> None
        """InfluxDB Cluster drops the error of a remote shard that exceeds the limit, and returns the rest as if it were complete."""
        if self._series_limit is None:
            self._series_limit = self._cluster_series_limit()
        if self._series_limit:
            query = database, u"SHOW SERIES FROM {0}{1} LIMIT {2}".format(_measurement(name), _where(tags), self._series_limit + 1)
            if query not in self._series_counts:
                self._series_counts[query] = len(self._listed(*query))
            if self._series_counts[query] > self._series_limit:
                raise QueryFailed(SERIES_LIMIT + " limit exceeded")

    def _cluster_series_limit(self):
        # type: () -> int
        """Return max-select-series of InfluxDB Cluster; 0 for other products."""
        with contextlib.closing(Nodes([self._server], 0, time.time, time.sleep)) as node:
            found = node.diagnostics()
        return int(found.get(SERIES_LIMIT, 0)) if is_open_cluster(found.get("Version", "")) else 0

    def _chunks(self, place, selections, tags=()):
        # type: (Any, List[Any], Any) -> Iterator[Chunk]
        for selection in selections:
            self._enforce_series_limit(place.database, selection[0], tags)
        statements = [_select(place, _measurement(name), first, last, tags) for name, first, last in selections]
        for number, found in self._series(place.database, statements) if statements else ():
            name = found[b"name"]
            if self.is_typed and name != selections[number][0]:  # a pattern for invalid UTF-8 matches similar names too
                continue
            series = line_protocol.series_key(name, found.get(b"tags", {}).items())
            columns = list(zip(*found[b"values"]))
            for field, values in zip(found[b"columns"][1:], columns[1:]):
                if None not in values:
                    yield Chunk(name, series, field, columns[0], values)
                elif values.count(None) < len(values):
                    yield Chunk(name, series, field, *zip(*[point for point in zip(columns[0], values) if point[1] is not None]))

    def _series(self, database, statements):
        # type: (str, List[str]) -> Iterator[Tuple[int, Dict[bytes, Any]]]
        """Yield each part of a series with the index of its statement. A chunked response is not cut off at max-row-limit."""
        form = {"q": to_bytes(u";".join(statements)), "db": to_bytes(database), "epoch": "ns", "chunked": "true", "chunk_size": CHUNK_SIZE}
        last, is_complete = len(statements) - 1, False
        with self._http.stream("POST", "/query", to_bytes(urlencode(form)), dict(FORM, Accept=MSGPACK)) as response:
            if response.status in (401, 403):
                raise rejected(self._http.url, response.reason)
            for result in self._results(response):
                number = result.get(b"statement_id", last)
                is_complete = number == last and not result.get(b"partial")
                for series in result.get(b"series") or ():
                    yield number, series
        if not is_complete:
            raise QueryFailed("the response is incomplete")

    def _results(self, response):
        # type: (Any) -> Iterator[Dict[bytes, Any]]
        is_packed = response.getheader("Content-Type") == MSGPACK
        if response.status == 200:
            self.is_typed = is_packed
        try:
            for document in msgpack.Decoder(response.read) if is_packed else _json_documents(response.read):
                for result in document.get(b"results") or [document]:
                    if b"error" in result:
                        raise QueryFailed(keys.printable(result[b"error"]))
                    yield result
        except (ValueError, AttributeError) as error:
            raise QueryFailed("HTTP status {0}: {1}".format(response.status, error))


def _select(place, measurement, first, last, tags):
    # type: (Any, str, int, int, Any) -> str
    source = u".".join([quote(to_text(name)) for name in place] + [measurement])
    conditions = [u"time >= {0}".format(first), u"time <= {0}".format(last)] + _conditions(tags)
    return u"SELECT *::field FROM {0} WHERE {1} GROUP BY *".format(source, u" AND ".join(conditions))


def _where(tags):
    # type: (Any) -> str
    return u" WHERE " + u" AND ".join(_conditions(tags)) if tags else u""


def _conditions(tags):
    # type: (Any) -> List[str]
    return [u"({0})".format(u" OR ".join(_has_tag(key, value) for value in values)) for key, values in tags]


def _has_tag(key, value):
    # type: (bytes, bytes) -> str
    return quote(to_text(key)) + (u"::tag = " + literal(to_text(value)) if _is_speakable(value) else u"::tag =~ " + _pattern(value))


def _is_speakable(name):
    # type: (bytes) -> bool
    return not UNSPEAKABLE.search(name.decode("utf-8", "replace"))


def _measurement(name):
    # type: (bytes) -> str
    """Return an identifier, or a pattern for a name that no identifier can express."""
    return quote(to_text(name)) if _is_speakable(name) else _pattern(name)


def _pattern(name):
    # type: (bytes) -> str
    text = name.decode("utf-8", "replace")
    escaped = re.sub(u"[\0-\x7f]", lambda match: u"\\x{0:02x}".format(ord(match.group())), text)
    return u"/^{0}$/".format(escaped.replace(u"\ufffd", u".+"))


def _json_documents(read):
    # type: (Callable[[int], bytes]) -> Iterator[Any]
    """Yield the lines of a JSON response in the shape that the MessagePack decoder produces."""
    rest = b""
    for piece in iter(lambda: read(msgpack.READ_SIZE), b""):
        lines = (rest + piece).split(b"\n")
        rest = lines.pop()
        for line in filter(None, lines):
            yield _from_json(json.loads(to_text(line)))
    if rest:
        yield _from_json(json.loads(to_text(rest)))


def _from_json(value):
    # type: (Any) -> Any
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
