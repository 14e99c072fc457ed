# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Queries InfluxDB 0.10 to 2.x over any transport: parsing, limits, retries, splitting and quoting. Standard library only."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import codecs
import itertools
import json
import re
import time

try:
    from urllib.parse import urlencode
except ImportError:  # Python 2.7
    from urllib import urlencode  # type: ignore[attr-defined, no-redef]

from ansible.module_utils.common.text.converters import to_bytes, to_native, to_text

from ..._errors import FleetError

try:
    from typing import (  # noqa: F401 (read by type comments)
        Any,
        Callable,
        Dict,
        Iterable,
        Iterator,
        List,
        Optional,
        Sequence,
        Tuple,
    )
except ImportError:  # Python 2.7 on the node has no typing
    pass

SERVER = "an InfluxDB server"
FORM = {"Content-Type": "application/x-www-form-urlencoded"}
READ_SIZE = 1 << 16

LIMIT = re.compile(r"limit exceed|max.select|timeout|timed out|too large|query interrupted", re.IGNORECASE)
BUSY = re.compile(r"max.concurrent.queries")
DENIED = re.compile(
    r"error authorizing|not authorized|(authorization|authentication) (failed|credentials)|requires admin"
)
UNQUOTABLE = re.compile(u"[\r\0\ufffd]")
"""What InfluxQL cannot express: its scanner changes the first two, and the third stands for invalid UTF-8."""
LISTING = re.compile(r"SHOW |SELECT ")
SYNTAX = "error parsing query: "
NOT_A_STATEMENT = u"dbfleet_end"
"""Nothing in a request that ends with it is executed."""

PAUSES = (0.5, 1.0, 2.0, 4.0, 8.0, 15.0)
"""Backoff in seconds. The last value repeats."""
ATTEMPTS = 5


class QueryFailed(FleetError):
    """is_limit: the cause is a limit of the server, not the data. is_busy: that limit is max-concurrent-queries."""

    def __init__(self, error, statement="a query"):
        # type: (Any, str) -> None
        self.error = to_native(error)[:200]
        self.is_busy = bool(BUSY.search(self.error))
        self.is_limit = self.is_busy or bool(LIMIT.search(self.error))
        limits = "max-concurrent-queries" if self.is_busy else "max-select-series, max-select-point or query-timeout"
        remedy = "raise {0} in the server's configuration".format(limits) if self.is_limit else "check the server's log"
        problem = "The server rejected {0}: {1}".format(to_native(statement[:200]), self.error)
        super(QueryFailed, self).__init__(problem, remedy=remedy, reason="server")


def credentials_error(error, server="The server"):
    # type: (str, str) -> FleetError
    remedy = "set username and password to those of a user created WITH ALL PRIVILEGES"
    return FleetError(
        "{0} refuses the credentials: {1}".format(server, error), "an administrator", remedy, reason="credentials"
    )


class Row(dict):  # type: ignore[type-arg]
    """One row by column name, plus the series' "_name" and "_tags"."""

    def __missing__(self, column):
        # type: (str) -> Any
        raise FleetError(
            "The response has no column {0}, only {1}".format(column, to_native(u", ".join(sorted(self)))),
            "the columns of InfluxDB 0.10 to 1.x",
            "check that host and port are those of such a server",
            reason="server",
        )


class QueryReader(object):
    """Queries one server. A subclass supplies the transport, _response(). patience: seconds to wait for a free query slot."""

    def __init__(self, patience):
        # type: (float) -> None
        self._patience = patience

    def _response(self, params):
        # type: (Dict[str, str]) -> Iterable[bytes]
        """Send the parameters to /query, and return the body in pieces."""
        raise NotImplementedError

    def names(self, database, policy):
        # type: (str, str) -> Optional[Tuple[str, str]]
        """Return the database and policy by which a query reaches a directory of shards, or None if none does."""
        return database, policy

    def series(self, text, database=None, chunked=True, **options):
        # type: (str, Optional[str], bool, str) -> Iterator[Dict[str, Any]]
        """Stream the non-empty series (name, tags, columns, values).

        A response that is not chunked costs both sides less, but is silently cut off at max-row-limit.
        """
        params = dict(options, q=text, chunked="true" if chunked else "false")
        if database is not None:
            params["db"] = database

        def start():
            # type: () -> Iterator[Dict[str, Any]]
            """A busy server rejects a query before its first row, so a retry repeats none."""
            pieces = self._response(params)
            found = parse_series(pieces if chunked else [b"".join(pieces)], text)
            return itertools.chain(list(itertools.islice(found, 1)), found)

        return iter(retried(start, self._patience))

    def stream(self, text, database=None):
        # type: (str, Optional[str]) -> Iterator[Row]
        """Return the rows one by one, in bounded memory."""
        return rows_of(self.series(text, database))

    def query(self, text, database=None):
        # type: (str, Optional[str]) -> List[Row]
        return list(self.stream(text, database))

    def execute(self, text, shown):
        # type: (str, str) -> None
        """Execute a statement. A transport that may send passwords overrides this, so that errors quote ``shown`` instead."""
        self.query(text)

    def parse_error(self, text):
        # type: (str) -> str
        """Return why the server cannot parse a statement, or ""."""
        try:
            self.execute(u"{0}; {1}".format(text, NOT_A_STATEMENT), "a statement")
        except QueryFailed as failure:
            if SYNTAX not in failure.error:
                raise
            return "" if NOT_A_STATEMENT in failure.error else failure.error.partition(SYNTAX)[2]
        return ""


def retried(action, patience, reasons=(), clock=time.time, sleep=time.sleep):
    # type: (Callable[[], Any], float, Sequence[str], Callable[[], float], Callable[[float], Any]) -> Any
    """Repeat an action for patience seconds while the server has no free query slot, or while it fails for one of the reasons."""
    started, pauses = clock(), iter(PAUSES)
    while True:
        try:
            return action()
        except FleetError as error:
            is_busy, waited = isinstance(error, QueryFailed) and error.is_busy, clock() - started
            if waited >= patience or not (is_busy or error.facts.get("reason") in reasons):
                raise
        # Other clients compete for a free slot, so a steep backoff would rarely get one.
        sleep(max(0.05, waited / 100) if is_busy else next(pauses, PAUSES[-1]))


def repeated(action):
    # type: (Callable[[], Any]) -> Any
    """Repeat, a few times and without a pause, queries that may fail by chance."""
    for _attempt in range(ATTEMPTS - 1):
        try:
            return action()
        except QueryFailed as failure:
            if SYNTAX in failure.error:
                raise
    return action()


def read_in_parts(parts, read, split):
    # type: (List[Any], Callable[[Any], Any], Callable[[Any, QueryFailed], List[Any]]) -> Iterator[Any]
    """Yield read(part) in order. A part that the server rejects is replaced by split(part, failure), which may raise instead."""
    pending = parts[::-1]
    while pending:
        part = pending.pop()
        try:
            yield read(part)
        except QueryFailed as failure:
            pending.extend(reversed(split(part, failure)))


def halves(items):
    # type: (Any) -> List[Any]
    """Return the two halves of a sequence; none if it has a single item."""
    return [items[: len(items) // 2], items[len(items) // 2 :]] if len(items) > 1 else []


def encode_form(params):
    # type: (Dict[str, Any]) -> Any
    """Return the body of a POST to /query that returns times in nanoseconds."""
    return to_bytes(urlencode({name: to_bytes(value) for name, value in dict(params, epoch="ns").items()}))


def body_of(response, url):
    # type: (Any, str) -> Iterator[bytes]
    """Return a response of http.client in pieces, unless it refuses the credentials."""
    if response.status in (401, 403):
        raise credentials_error(response.reason, url)
    return iter(lambda: response.read(READ_SIZE), b"")


def documents(pieces):
    # type: (Iterable[bytes]) -> Iterator[Any]
    """Yield the JSON documents of a stream. 0.10 and 0.11 put no newline between them (observed)."""
    text, enough, decoder = u"", 0, json.JSONDecoder()
    for piece in itertools.chain(codecs.iterdecode(pieces, "utf-8"), [u""]):  # only the last piece is empty
        text += piece
        if piece and len(text) < enough:
            continue
        text = text.lstrip()
        while text:
            try:
                document, end = decoder.raw_decode(text)
            except ValueError:
                break
            yield document
            text = text[end:].lstrip()
        # double the size, because each attempt parses a long document from its start
        enough = 2 * len(text)
    if text:
        raise ValueError("{0!r} is not JSON".format(to_native(text[:80])))


def parse_series(pieces, statement):
    # type: (Iterable[bytes], str) -> Iterator[Dict[str, Any]]
    """Yield the non-empty series of a JSON response, and raise its first error."""
    has_results = False
    try:
        for document in documents(pieces):
            results = document.get("results", [])
            _raise_first_error(document, results, statement)
            has_results = has_results or "results" in document
            for result in results:
                for series in result.get("series") or ():
                    if series.get("values"):
                        series["columns"] = list(series["columns"])  # fails here if the response has none
                        yield series
    except (ValueError, KeyError, AttributeError, TypeError) as problem:
        raise QueryFailed("the response cannot be understood: {0}".format(problem), statement)
    # Every version reports "no rows" as an empty result. An empty body comes from a proxy, or from a server that is failing.
    if not has_results and LISTING.match(statement):
        raise QueryFailed("the response is empty", statement)


def _raise_first_error(document, results, statement):
    # type: (Dict[str, Any], List[Dict[str, Any]], str) -> None
    errors = [part["error"] for part in [document] + results if part.get("error")]
    if document.get("message"):  # 2.x
        errors.append(document["message"])
    if not errors:
        return
    error = to_native(errors[0])
    if DENIED.search(error):
        raise credentials_error(error)
    raise QueryFailed(error, statement)


def rows_of(series):
    # type: (Iterable[Dict[str, Any]]) -> Iterator[Row]
    return (
        Row(zip(one["columns"], values), _name=one.get("name"), _tags=one.get("tags"))
        for one in series
        for values in one["values"]
    )


def quote(*names):
    # type: (Any) -> str
    """Quote an InfluxQL identifier, or the parts of a qualified one."""
    return u".".join([_enclosed(to_text(name), u'"') for name in names])


def literal(text):
    # type: (str) -> str
    """Quote an InfluxQL string literal."""
    return _enclosed(text, u"'")


def _enclosed(text, mark):
    # type: (str, str) -> str
    for plain, escaped in ((u"\\", u"\\\\"), (mark, u"\\" + mark), (u"\n", u"\\n")):
        text = text.replace(plain, escaped)
    return mark + text + mark
