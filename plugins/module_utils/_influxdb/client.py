# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""HTTP client for InfluxDB 0.10 to 1.x. Every failure is a FleetError with a ``reason``."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import codecs
import contextlib
import itertools
import json
import re
import traceback

from ansible.module_utils.basic import missing_required_lib
from ansible.module_utils.common.text.converters import to_bytes, to_native

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError, problem_of
from ansible_collections.dbfleet.upgrade.plugins.module_utils._http import connection, session
from ansible_collections.dbfleet.upgrade.plugins.module_utils._release import canonical

try:
    from urllib.parse import urlencode
except ImportError:  # Python 2.7
    from urllib import urlencode  # type: ignore[attr-defined, no-redef]

IMPORT_ERROR = None
try:
    from influxdb import InfluxDBClient
    from influxdb import __version__ as LIBRARY_VERSION
    from influxdb.exceptions import InfluxDBClientError, InfluxDBServerError
except ImportError:
    IMPORT_ERROR = traceback.format_exc()

try:
    from typing import Any, Dict, Iterable, Iterator, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

ARGUMENTS = connection.arguments(8086)

LIMIT_ERROR = re.compile(r"max.select.(series|point)|query.timeout|query interrupted")
"""How the versions report that a query exceeded a limit of the [coordinator] section."""

NOT_A_STATEMENT = u"dbfleet_end"
"""Nothing in a request that ends with it is executed."""

READ_SIZE = 65536
"""Read size for responses, in bytes."""


class LimitError(FleetError):
    """A query exceeded one of the server's limits; a smaller one may succeed."""


def connect(params):
    # type: (Dict[str, Any]) -> Client
    """Build a client from the module's parameters, without sending a request."""
    _check_library()
    return Client(_transport(params, params["username"]), connection.base_url(params), _transport(params, None))


def _check_library():
    # type: () -> None
    if IMPORT_ERROR:
        raise FleetError(missing_required_lib("influxdb"), exception=IMPORT_ERROR, reason="library")
    if tuple(int(number) for number in LIBRARY_VERSION.split(".")[:2]) < (5, 3):
        raise FleetError(
            "The Python library influxdb is too old ({0})".format(LIBRARY_VERSION),
            "5.3.0 or newer, which can ignore the environment's proxies and credentials",
            "upgrade it on the host on which the module runs",
            reason="library",
        )


def _transport(params, username):
    # type: (Dict[str, Any], Optional[str]) -> Any
    """Build the library's client. Credentials are passed as bytes, because requests encodes text as Latin-1."""
    return InfluxDBClient(
        host=connection.address(params["host"]),
        port=params["port"],
        username=to_bytes(username, nonstring="passthru"),
        password=to_bytes(params["password"] or "") if username else None,
        ssl=params["ssl"],
        verify_ssl=session.verification(params),
        timeout=params["timeout"],
        retries=1,
        session=session.new_session(),
        headers={"Accept": "application/json"},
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


class Client(object):
    """A client for one server. transport and anonymous implement InfluxDBClient.request()."""

    def __init__(self, transport, url, anonymous):
        # type: (Any, str, Any) -> None
        self.url = url
        self._transport = transport
        self._anonymous = anonymous

    def ping(self):
        # type: () -> Dict[str, Optional[str]]
        """Version and build of the server."""
        with _library_errors(self.url):
            response = self._ping()
        found = response.headers.get("X-Influxdb-Version")
        if not found:
            raise FleetError(
                "{0} responds, but does not report a version".format(self.url),
                "an InfluxDB server",
                "check host and port",
                reason="server",
            )
        return {"version": canonical(found), "build": response.headers.get("X-Influxdb-Build")}

    def _ping(self):
        # type: () -> Any
        """With ping-auth-enabled the 401 still names the version. Only a proxy's 401 does not, and needs the credentials."""
        try:
            return self._anonymous.request("ping", expected_response_code=204)
        except InfluxDBClientError as error:
            if error.code not in (401, 403):
                raise
            # The library's exception has no headers.
            refusal = self._anonymous.request("ping", expected_response_code=error.code)
        if refusal.headers.get("X-Influxdb-Version"):
            return refusal
        return self._transport.request("ping", expected_response_code=204)

    def requires_authentication(self):
        # type: () -> bool
        """Return whether the server refuses a query without credentials."""
        try:
            list(self._stream(self._anonymous, u"SHOW DATABASES", None))
        except FleetError as error:
            if error.facts.get("reason") != "credentials":
                raise
            return True
        return False

    def accepts_login(self):
        # type: () -> bool
        """Return whether the server takes the password, whatever the user's privileges are."""
        with _library_errors(self.url):
            try:
                self._transport.request("query", params={"q": "SHOW DATABASES"})
            except InfluxDBClientError as error:
                return bool(error.code != 401)
        return True

    def anonymous_status(self, path):
        # type: (str) -> int
        """Return the status of a GET without credentials."""
        with _library_errors(self.url):
            try:
                return int(self._anonymous.request(path).status_code)
            except InfluxDBClientError as error:
                return int(error.code)

    def parse_error(self, text):
        # type: (str) -> str
        """Return why the server cannot parse a statement, or ""."""
        try:
            self.execute(u"{0}; {1}".format(text, NOT_A_STATEMENT), "a statement")
        except FleetError as error:
            _before, is_syntax, reason = problem_of(error).partition("error parsing query: ")
            if not is_syntax:
                raise
            return "" if NOT_A_STATEMENT in reason else reason
        return ""

    def writes(self, seconds):
        # type: (int) -> Dict[str, int]
        """Count HTTP writes for some seconds, by "user:address" or address. Needs 1.3 or later."""
        with _library_errors(self.url):
            found = self._transport.request("debug/requests", params={"seconds": seconds}).json()
            return {name: found[name]["writes"] for name in found if found[name]["writes"]}

    def execute(self, text, shown):
        # type: (str, str) -> None
        """Execute a statement that may contain a password. It is sent in the body, and errors quote ``shown`` instead."""
        body = urlencode({"q": to_bytes(text)})
        headers = {"Accept": "application/json", "Content-Type": "application/x-www-form-urlencoded"}
        with _library_errors(self.url):
            document = self._transport.request("query", method="POST", data=body, headers=headers).json()
            list(_series(document, shown))

    def query(self, text, database=None):
        # type: (str, Optional[str]) -> List[Row]
        """Return all rows of a query."""
        return list(self.stream(text, database))

    def stream(self, text, database=None):
        # type: (str, Optional[str]) -> Iterator[Row]
        """The rows of query() one by one, in bounded memory."""
        return self._stream(self._transport, text, database)

    def _stream(self, transport, text, database):
        # type: (Any, str, Optional[str]) -> Iterator[Row]
        for table in self._tables(transport, text, database):
            for values in table["values"]:
                yield Row(zip(table["columns"], values), _name=table.get("name"), _tags=table.get("tags"))

    def tables(self, text, database, **options):
        # type: (str, str, str) -> Iterator[Dict[str, Any]]
        """Stream the response's chunks (name, tags, columns, values), with times in nanoseconds."""
        return self._tables(self._transport, text, database, epoch="n", **options)

    def _tables(self, transport, text, database, **options):
        # type: (Any, str, Optional[str], str) -> Iterator[Dict[str, Any]]
        """Request chunks, because 0.12 to 1.2 silently truncate other responses at max-row-limit."""
        params = dict(options, q=text, chunked="true")
        if database is not None:
            params["db"] = database
        with _library_errors(self.url):
            response = transport.request("query", params=params, stream=True)
            for document in itertools.chain.from_iterable(documents(response.iter_content(READ_SIZE))):
                for series in _series(document, text):
                    yield dict(series, columns=list(series["columns"]))


def documents(pieces):
    # type: (Iterable[bytes]) -> Iterator[List[Any]]
    """Yield batches of complete JSON documents from a stream. 0.10 and 0.11 put no newline between them (observed)."""
    text, enough = u"", 0
    for piece in codecs.iterdecode(pieces, "utf-8"):
        text += piece
        if len(text) >= enough:
            found, text = _complete_documents(text)
            # double the size, because each attempt parses a long document from its start
            enough = 2 * len(text)
            yield found
    found, text = _complete_documents(text)
    yield found
    if text:
        raise ValueError("{0!r} is not JSON".format(to_native(text[:80])))


def _complete_documents(text):
    # type: (str) -> Tuple[List[Any], str]
    """Return the complete documents and the remaining text."""
    found, decoder = [], json.JSONDecoder()
    text = text.lstrip()
    while text:
        try:
            document, end = decoder.raw_decode(text)
        except ValueError:
            break
        found.append(document)
        text = text[end:].lstrip()
    return found, text


def _series(document, text):
    # type: (Dict[str, Any], str) -> Iterator[Dict[str, Any]]
    """Yield the non-empty series of one chunk."""
    results = document.get("results", [])
    errors = [part["error"] for part in [document] + results if part.get("error")]
    if errors:
        raise _query_error(to_native(errors[0]), text)
    for result in results:
        for series in result.get("series", []):
            if series.get("values"):
                yield series


def _query_error(error, text):
    # type: (str, str) -> FleetError
    if re.search(r"authoriz|authenticat|requires admin", error):
        return _no_admin(error)
    if LIMIT_ERROR.search(error):
        return LimitError(
            "The server returned {0!r} for {1}".format(error, to_native(text)[:200]),
            remedy="raise max-select-series, max-select-point or query-timeout in the server's configuration",
            reason="server",
        )
    return FleetError(
        "The server returned {0!r} for {1}".format(error, to_native(text)[:200]),
        "a successful response",
        "check the server's log",
        reason="server",
    )


def _no_admin(error):
    # type: (str) -> FleetError
    return FleetError(
        "The server refuses the credentials: {0}".format(error),
        "an administrator",
        "set username and password to those of a user created WITH ALL PRIVILEGES",
        reason="credentials",
    )


@contextlib.contextmanager
def _library_errors(url):
    # type: (str) -> Iterator[None]
    """Translate the library's exceptions. They contain no credentials, because the URL has none."""
    try:
        with session.request_errors(url, "an InfluxDB server"):
            yield
    except InfluxDBClientError as error:
        raise _status_error(url, error.code, connection.error_text(error.content))
    except InfluxDBServerError as error:
        raise FleetError(
            "{0} returned an error: {1}".format(url, connection.error_text(error.args[0])),
            "a successful response",
            "check the server's log",
            reason="server",
        )
    except (ValueError, KeyError, AttributeError, TypeError) as error:
        raise FleetError(
            "The response of {0} cannot be understood: {1}".format(url, error),
            "JSON of an InfluxDB server",
            "check that host and port are those of InfluxDB",
            reason="server",
        )


def _status_error(url, code, text):
    # type: (str, Optional[int], str) -> FleetError
    if code in (401, 403):
        return _no_admin(text)
    if "HTTPS server" in text:
        return FleetError("{0} uses HTTPS".format(url), "plain HTTP", "set ssl to true", reason="tls")
    return FleetError(
        "{0} responded with {1}: {2}".format(url, code, text), "a successful response", "check the server's log", reason="server"
    )


def quote(name):
    # type: (str) -> str
    """Quote an InfluxQL identifier."""
    return _enclosed(name, u'"')


def literal(text):
    # type: (str) -> str
    """Quote an InfluxQL string literal."""
    return _enclosed(text, u"'")


def _enclosed(text, mark):
    # type: (str, str) -> str
    for plain, escaped in ((u"\\", u"\\\\"), (mark, u"\\" + mark), (u"\n", u"\\n")):
        text = text.replace(plain, escaped)
    return mark + text + mark
