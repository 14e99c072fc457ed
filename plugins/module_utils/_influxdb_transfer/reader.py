# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Streams the values that one data node returns."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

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
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.client import quote
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_data.api import BUSY, QueryFailed
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_data.probes import UNSPEAKABLE
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_transfer import digests, line_protocol, msgpack
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_transfer.content import CHUNK_SIZE, Chunk
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_transfer.nodes import (
    FORM,
    PAUSES,
    SERVER,
    rejected,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._tsm import keys

try:
    from typing import Any, Callable, Dict, Iterable, Iterator, List, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

MSGPACK = "application/x-msgpack"
STATEMENTS_PER_REQUEST = 100
MAX_SPLITS = 12
"""How often a time range is halved to get within a server's query limits."""


class Reader(object):
    """A selection is (measurement, first, last). is_typed turns False if the server only speaks JSON, as before 1.4."""

    def __init__(self, server):
        # type: (Dict[str, Any]) -> None
        self._http = HttpClient(server, SERVER)
        self._patience = server["patience"]
        self._measurements = {}  # type: Dict[str, Set[bytes]]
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
            found = self._retried(lambda: list(self._series(database, [u"SHOW MEASUREMENTS"])))
            self._measurements[database] = {row[0] for _number, series in found for row in series.get(b"values") or ()}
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

    def read(self, place, selections, consume, splits=0):
        # type: (Any, List[Any], Callable[[Iterable[Chunk]], None], int) -> None
        """Pass every selected value to consume at least once, in smaller queries if the server rejects a large one."""
        parts = [selections[: len(selections) // 2], selections[len(selections) // 2 :]]
        if len(selections) <= STATEMENTS_PER_REQUEST:
            try:
                self._retried(lambda: consume(self._chunks(place, selections)))
                return
            except QueryFailed as failure:
                if len(selections) == 1:
                    name, first, last = selections[0]
                    if not failure.is_limit or first == last or splits == MAX_SPLITS:
                        raise QueryFailed("{0}, measurement {1}: {2}".format(self.name, keys.printable(name), failure.error))
                    middle = (first + last) // 2
                    parts, splits = [[(name, first, middle)], [(name, middle + 1, last)]], splits + 1
        for part in parts:
            self.read(place, part, consume, splits)

    def _retried(self, action):
        # type: (Callable[[], Any]) -> Any
        """Repeat an action while the node is down or has no free query slot."""
        deadline, pauses = time.time() + self._patience, iter(PAUSES)
        while True:
            try:
                return action()
            except FleetError as error:
                self.close()
                is_transient = error.facts.get("reason") == "unreachable" or BUSY.search(str(error))
                if not is_transient or time.time() >= deadline:
                    raise
            time.sleep(next(pauses, PAUSES[-1]))

    def _chunks(self, place, selections):
        # type: (Any, List[Any]) -> Iterator[Chunk]
        statements = [_select(place, _measurement(name), first, last) for name, first, last in selections]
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


def _select(place, measurement, first, last):
    # type: (Any, str, int, int) -> str
    source = u".".join([quote(to_text(name)) for name in place] + [measurement])
    return u"SELECT *::field FROM {0} WHERE time >= {1} AND time <= {2} GROUP BY *".format(source, first, last)


def _measurement(name):
    # type: (bytes) -> str
    """Return an identifier, or a pattern for a name that no identifier can express."""
    text = name.decode("utf-8", "replace")
    if not UNSPEAKABLE.search(text):
        return quote(text)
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
