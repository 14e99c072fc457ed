# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Queries InfluxDB 0.10 to 2.x over any transport: parsing, limits, retries, splitting and quoting.

An error in a response raises FleetError, and so does a body that is not JSON. For SHOW and SELECT, so does a body
without results, which therefore never passes for "no rows". A query that the server rejects because it is busy is
repeated, but never after its first row.

The server cuts an unchunked response off at max-row-limit, and that is not detected. Needs only the standard library.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import codecs
import itertools
import json
import re
import time

from ansible.module_utils.common.text.converters import to_bytes, to_native, to_text

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._stdlib import urlencode
from . import live
from .live import NOT_A_STATEMENT

SERVER = "an InfluxDB server"
FORM = {"Content-Type": "application/x-www-form-urlencoded"}
READ_SIZE = 1 << 16
QUOTED_LENGTH = 200
"""The most characters of a statement, or of the server's error, that a message quotes."""

LIMIT = re.compile(r"limit exceed|max.select|timeout|timed out|too large|query interrupted", re.IGNORECASE)
BUSY = re.compile(r"max.concurrent.queries")
DENIED = re.compile(
    r"error authorizing|not authorized|(authorization|authentication) (failed|credentials)|requires admin"
)
UNQUOTABLE = re.compile(u"[\r\0\ufffd]")
"""What InfluxQL cannot express: its scanner changes the first two, and the third stands for invalid UTF-8."""
LISTING = re.compile(r"SHOW |SELECT ")
"""Matches the statements whose response must have results."""
SYNTAX = re.compile("(?:error parsing|failed to parse) query: ")
"""The words of 1.x and of 2.x."""

PAUSES = (0.5, 1.0, 2.0, 4.0, 8.0, 15.0)
"""Backoff in seconds. The last value repeats."""
SHORTEST_BUSY_PAUSE = 0.05
ATTEMPTS = 5


class QueryFailed(FleetError):
    """A statement that the server rejected, or whose response is unusable.

    is_limit: the cause is a limit of the server, not the data. is_busy: that limit is max-concurrent-queries.
    """

    def __init__(self, error, statement="a query"):
        # type: (t.Any, str) -> None
        self.error = to_native(error)[:QUOTED_LENGTH]
        self.is_busy = bool(BUSY.search(self.error))
        self.is_limit = self.is_busy or bool(LIMIT.search(self.error))
        if self.is_busy:
            remedy = "raise max-concurrent-queries in the server's configuration"
        elif self.is_limit:
            remedy = "raise max-select-series, max-select-point or query-timeout in the server's configuration"
        else:
            remedy = "check the server's log"
        problem = "The server rejected {0}: {1}".format(to_native(statement[:QUOTED_LENGTH]), self.error)
        super(QueryFailed, self).__init__(problem, remedy=remedy, reason="server")


class TimedOut(QueryFailed):
    """A query for which the client has stopped waiting."""

    def __init__(self, seconds):
        # type: (float) -> None
        super(TimedOut, self).__init__("timed out after {0} seconds".format(seconds))


def credentials_error(error, server="The server"):
    # type: (str, str) -> FleetError
    remedy = "set username and password to those of a user created WITH ALL PRIVILEGES"
    return FleetError(
        "{0} refuses the credentials: {1}".format(server, error), "an administrator", remedy, reason="credentials"
    )


class Row(dict):  # type: ignore[type-arg]
    """One row by column name, plus the series' "_name" and "_tags"."""

    def __missing__(self, column):
        # type: (str) -> t.Any
        raise FleetError(
            "The response has no column {0}, only {1}".format(column, to_native(u", ".join(sorted(self)))),
            "the columns of InfluxDB 0.10 to 1.x",
            "check that host and port are those of such a server",
            reason="server",
        )


class QueryReader(object):
    """Queries one server through _response(), which a subclass supplies. patience: seconds to wait while it is busy."""

    is_clone = False
    """Only a clone takes statements that live.py does not list."""
    is_backfill = False

    def __init__(self, patience):
        # type: (float) -> None
        self._patience = patience

    def _response(self, params):
        # type: (dict[str, str]) -> t.Iterable[bytes]
        """Send the parameters to /query, and return the body in pieces."""
        raise NotImplementedError

    def names(self, database, policy):
        # type: (str, str) -> t.Optional[tuple[str, str]]
        """Return the database and policy by which a query reaches a directory of shards, or None if none does."""
        return database, policy

    def series(self, text, database=None, chunked=True, **options):
        # type: (str, t.Optional[str], bool, str) -> t.Iterator[dict[str, t.Any]]
        """Stream the non-empty series (name, tags, columns, values).

        A response that is not chunked costs both sides less, but is silently cut off at max-row-limit.
        """
        if not self.is_clone:
            live.admit(text, self.is_backfill)
        params = dict(options, q=text, chunked="true" if chunked else "false")
        if database is not None:
            params["db"] = database

        def start():
            # type: () -> t.Iterator[dict[str, t.Any]]
            """Send the query, and read ahead to its first series."""
            pieces = self._response(params)
            if not chunked:
                pieces = [b"".join(pieces)]
            remaining = parse_series(pieces, text)
            # A busy server rejects a query before its first row, so a retry repeats none.
            read_ahead = list(itertools.islice(remaining, 1))
            return itertools.chain(read_ahead, remaining)

        return iter(retried(start, self._patience))

    def stream(self, text, database=None):
        # type: (str, t.Optional[str]) -> t.Iterator[Row]
        """Return the rows one by one, in bounded memory."""
        return rows_of(self.series(text, database))

    def query(self, text, database=None):
        # type: (str, t.Optional[str]) -> list[Row]
        """Return all rows."""
        return list(self.stream(text, database))

    def execute(self, text, shown):
        # type: (str, str) -> None
        """Execute a statement. A transport that may send passwords overrides this, so that errors quote ``shown``."""
        self.query(text)

    def parse_error(self, text):
        # type: (str) -> str
        """Return why the server cannot parse a statement, or "" if it can. The statement is not executed."""
        if u"\0" in text:  # the server would take it for the end of the request
            raise QueryFailed("it has a NUL character", "a statement")
        if u"--" in text or u"/*" in text:
            # End any comment, which would hide the last word. Outside a comment, the parser stops before the "*/".
            text += u"\n; {0} */".format(NOT_A_STATEMENT)
        try:
            self.execute(u"{0}; {1}".format(text, NOT_A_STATEMENT), "a statement")
        except QueryFailed as failure:
            syntax = SYNTAX.search(failure.error)
            if not syntax:
                raise
            if NOT_A_STATEMENT in failure.error:  # the parser got past the statement
                return ""
            return failure.error[syntax.end() :]
        return ""


def retried(action, patience, reasons=(), clock=time.time, sleep=time.sleep):
    # type: (t.Callable[[], t.Any], float, t.Sequence[str], t.Callable[[], float], t.Callable[[float], t.Any]) -> t.Any
    """Return action(). Repeat it for patience seconds while the server is busy, or it fails for one of the reasons."""
    started = clock()
    pauses = iter(PAUSES)
    while True:
        try:
            return action()
        except FleetError as error:
            waited = clock() - started
            is_busy = isinstance(error, QueryFailed) and error.is_busy
            is_temporary = is_busy or error.facts.get("reason") in reasons
            if waited >= patience or not is_temporary:
                raise
        if is_busy:
            # Other clients compete for a free slot, so a steep backoff would rarely get one.
            sleep(max(SHORTEST_BUSY_PAUSE, waited / 100))
        else:
            sleep(next(pauses, PAUSES[-1]))


def repeated(action):
    # type: (t.Callable[[], t.Any]) -> t.Any
    """Return action(), whose queries may fail by chance. Repeat it a few times, but not after a syntax error."""
    for _attempt in range(ATTEMPTS - 1):
        try:
            return action()
        except QueryFailed as failure:
            if SYNTAX.search(failure.error):
                raise
    return action()


def read_in_parts(parts, read, split):
    # type: (list[t.Any], t.Callable[[t.Any], t.Any], t.Callable[[t.Any, QueryFailed], list[t.Any]]) -> t.Iterator[t.Any]
    """Yield read(part) in order. A rejected part is replaced by split(part, failure), which may raise instead."""
    pending = list(reversed(parts))  # the next part is last
    while pending:
        part = pending.pop()
        try:
            yield read(part)
        except QueryFailed as failure:
            pending.extend(reversed(split(part, failure)))


def halves(items):
    # type: (t.Any) -> list[t.Any]
    """Return the two halves of a sequence; none if it has a single item."""
    if len(items) <= 1:
        return []
    middle = len(items) // 2
    return [items[:middle], items[middle:]]


def encode_form(params):
    # type: (dict[str, t.Any]) -> t.Any
    """Return the body of a POST to /query that returns times in nanoseconds."""
    form = {name: to_bytes(value) for name, value in dict(params, epoch="ns").items()}
    return to_bytes(urlencode(form))


def body_of(response, url):
    # type: (t.Any, str) -> t.Iterator[bytes]
    """Return a response of http.client in pieces, unless it refuses the credentials."""
    if response.status in (401, 403):
        raise credentials_error(response.reason, url)
    return _pieces_of(response)


def _pieces_of(response):
    # type: (t.Any) -> t.Iterator[bytes]
    while True:
        piece = response.read(READ_SIZE)
        if not piece:
            return
        yield piece


def documents(pieces):
    # type: (t.Iterable[bytes]) -> t.Iterator[t.Any]
    """Yield the JSON documents of a stream. 0.10 and 0.11 put no newline between them (observed)."""
    decoder = json.JSONDecoder()
    text = u""
    retry_length = 0
    for piece in itertools.chain(codecs.iterdecode(pieces, "utf-8"), [u""]):  # only the last piece is empty
        text += piece
        if piece and len(text) < retry_length:
            continue
        text = text.lstrip()
        while text:
            try:
                document, end = decoder.raw_decode(text)
            except ValueError:  # incomplete so far
                break
            yield document
            text = text[end:].lstrip()
        # Wait for twice the text, because each attempt parses a long document from its start.
        retry_length = 2 * len(text)
    if text:
        raise ValueError("{0!r} is not JSON".format(to_native(text[:80])))


def parse_series(pieces, statement):
    # type: (t.Iterable[bytes], str) -> t.Iterator[dict[str, t.Any]]
    """Yield the non-empty series of a JSON response, and raise its first error."""
    has_results = False
    try:
        for document in documents(pieces):
            results = document.get("results", [])
            _raise_first_error(document, results, statement)
            if "results" in document:
                has_results = True
            for result in results:
                for series in result.get("series") or ():
                    if series.get("values"):
                        series["columns"] = list(series["columns"])  # fails here if the response has none
                        yield series
    except (ValueError, KeyError, AttributeError, TypeError) as problem:
        raise QueryFailed("the response cannot be understood: {0}".format(problem), statement)
    # Every version reports "no rows" as an empty result. An empty body comes from a proxy, or from a failing server.
    if not has_results and LISTING.match(statement):
        raise QueryFailed("the response is empty", statement)


def _raise_first_error(document, results, statement):
    # type: (dict[str, t.Any], list[dict[str, t.Any]], str) -> None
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
    # type: (t.Iterable[dict[str, t.Any]]) -> t.Iterator[Row]
    """Yield the rows of each series."""
    for table in series:
        for values in table["values"]:
            yield Row(zip(table["columns"], values), _name=table.get("name"), _tags=table.get("tags"))


def quote(*names):
    # type: (t.Any) -> str
    """Quote an InfluxQL identifier, or the parts of a qualified one."""
    return u".".join([_enclosed(to_text(name), u'"') for name in names])


def literal(text):
    # type: (str) -> str
    """Quote an InfluxQL string literal."""
    return _enclosed(text, u"'")


def _enclosed(text, mark):
    # type: (str, str) -> str
    """Put a text between quotation marks, and escape backslashes, that mark and newlines in it."""
    text = text.replace(u"\\", u"\\\\")
    text = text.replace(mark, u"\\" + mark)
    text = text.replace(u"\n", u"\\n")
    return mark + text + mark
