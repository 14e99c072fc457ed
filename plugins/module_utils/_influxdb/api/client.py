# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Client for InfluxDB 0.10 to 1.x on the influxdb library. Every failure is a FleetError with a ``reason``."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

# pylint: disable=unknown-option-value,use-yield-from  # Python 2.7 has no yield from, and older pylint lacks the rule

import contextlib
import traceback

from ansible.module_utils.basic import missing_required_lib
from ansible.module_utils.common.text.converters import to_bytes

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._http import connection, session
from ..._release import canonical
from ..._version_rules.influxdb import OLDEST_LIBRARY
from . import live, query

IMPORT_ERROR = None
try:
    from influxdb import InfluxDBClient
    from influxdb import __version__ as LIBRARY_VERSION
    from influxdb.exceptions import InfluxDBClientError, InfluxDBServerError
except ImportError:
    IMPORT_ERROR = traceback.format_exc()


ARGUMENTS = connection.arguments(8086)
CLUSTER_ARGUMENTS = dict(
    {name: option for name, option in ARGUMENTS.items() if name != "host"},
    data_nodes={"type": "list", "elements": "dict", "required": True, "options": connection.ADDRESS},
)


def connect(params):
    # type: (dict[str, t.Any]) -> Client
    """Build a client from the module's parameters, without sending a request."""
    check_library()
    transport = _transport(params, params["username"])
    url = connection.base_url(params)
    anonymous = _transport(params, username=None)
    return Client(transport, url, anonymous, patience=params["timeout"])


def check_library():
    # type: () -> None
    """Fail if the library is missing or too old."""
    if IMPORT_ERROR:
        raise FleetError(missing_required_lib("influxdb"), exception=IMPORT_ERROR, reason="library")
    major_and_minor = tuple(int(number) for number in LIBRARY_VERSION.split(".")[:2])
    if major_and_minor < OLDEST_LIBRARY:
        raise FleetError(
            "The Python library influxdb is too old ({0})".format(LIBRARY_VERSION),
            "5.3.0 or newer, which can ignore the environment's proxies and credentials",
            "upgrade it on the host on which the module runs",
            reason="library",
        )


def _transport(params, username):
    # type: (dict[str, t.Any], t.Optional[str]) -> t.Any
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


class Client(query.QueryReader):
    """A client for one server. transport and anonymous implement InfluxDBClient.request()."""

    def __init__(self, transport, url, anonymous, patience=0):
        # type: (t.Any, str, t.Any, float) -> None
        super(Client, self).__init__(patience)
        self.url = url
        self._transport = transport
        self._anonymous = anonymous

    def ping(self):
        # type: () -> dict[str, t.Optional[str]]
        """Return the version and the build of the server."""
        with _library_errors(self.url):
            response = self._ping()
        return self._version_in(response.headers)

    def _version_in(self, headers):
        # type: (t.Any) -> dict[str, t.Optional[str]]
        version = headers.get("X-Influxdb-Version")
        if not version:
            raise FleetError(
                "{0} responds, but does not report a version".format(self.url),
                "an InfluxDB server",
                "check host and port",
                reason="server",
            )
        return {"version": canonical(version), "build": headers.get("X-Influxdb-Build")}

    def _ping(self):
        # type: () -> t.Any
        """Return the response to /ping. Credentials are sent only if a refusal does not name the version."""
        try:
            return self._anonymous.request("ping", expected_response_code=204)
        except InfluxDBClientError as error:
            if error.code not in (401, 403):
                raise
            # The library's exception has no headers.
            refusal = self._anonymous.request("ping", expected_response_code=error.code)
        # With ping-auth-enabled the 401 still names the version. Only a proxy's 401 does not.
        if refusal.headers.get("X-Influxdb-Version"):
            return refusal
        return self._transport.request("ping", expected_response_code=204)

    def requires_authentication(self):
        # type: () -> bool
        """Return whether the server refuses a query without credentials."""
        try:
            Client(self._anonymous, self.url, None, self._patience).query(u"SHOW DATABASES")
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

    def writes(self, seconds):
        # type: (int) -> dict[str, int]
        """Count HTTP writes for some seconds, by "user:address" or address. Needs 1.3 or later."""
        with _library_errors(self.url):
            by_client = self._transport.request("debug/requests", params={"seconds": seconds}).json()
            return {name: by_client[name]["writes"] for name in by_client if by_client[name]["writes"]}

    def execute(self, text, shown):
        # type: (str, str) -> None
        """Execute a statement that may contain a password. It is sent in the body, and errors quote ``shown``."""
        live.admit(text)
        request = {
            "method": "POST",
            "data": query.encode_form({"q": text}),
            "headers": dict(query.FORM, Accept="application/json"),
        }

        def send():
            # type: () -> None
            # The request is only sent, and an error only raised, as the response is read.
            list(query.parse_series(self._request(**request), shown))

        query.retried(send, self._patience)

    def tables(self, text, database, **options):
        # type: (str, str, str) -> t.Iterator[dict[str, t.Any]]
        """Return series() with times in nanoseconds."""
        return self.series(text, database, True, epoch="n", **options)

    def _response(self, params):
        # type: (dict[str, str]) -> t.Iterator[bytes]
        return self._request(params=params, stream=True)

    def _request(self, **request):
        # type: (t.Any) -> t.Iterator[bytes]
        """Send a request to /query, and yield the body in pieces."""
        with _library_errors(self.url):
            response = self._transport.request("query", **request)
            for piece in response.iter_content(query.READ_SIZE):
                yield piece


@contextlib.contextmanager
def _library_errors(url):
    # type: (str) -> t.Iterator[None]
    """Translate the library's exceptions. They contain no credentials, because the URL has none."""
    try:
        with session.request_errors(url, query.SERVER):
            yield
    except InfluxDBClientError as error:
        raise status_error(url, error.code, connection.error_text(error.content))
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


def status_error(url, code, text):
    # type: (str, t.Optional[int], str) -> FleetError
    """Return the error for a response with an unexpected status."""
    if code in (401, 403):
        return query.credentials_error(text)
    if query.SYNTAX.search(text):
        return query.QueryFailed(text)
    if "HTTPS server" in text:
        return FleetError("{0} uses HTTPS".format(url), "plain HTTP", "set ssl to true", reason="tls")
    return FleetError(
        "{0} responded with {1}: {2}".format(url, code, text),
        "a successful response",
        "check the server's log",
        reason="server",
    )
