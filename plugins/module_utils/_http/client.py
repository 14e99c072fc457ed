# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""HTTP client that needs only the standard library, for code that runs on nodes.

It ignores proxies, .netrc and redirects. Ansible's open_url is not used because it loads the host's CA bundle for every
request, even without TLS, which costs 60 ms of CPU.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import base64
import collections
import contextlib
import socket
import ssl

from ansible.module_utils.common.text.converters import to_bytes, to_native

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._runtime.current import runtime
from .._stdlib import HTTPConnection, HTTPException, HTTPSConnection, urlencode, urlsplit
from . import connection, routing

Reply = collections.namedtuple("Reply", ["code", "text", "headers"])
"""The result of HttpClient.send(). headers is the response of http.client, which has getheader()."""
Response = collections.namedtuple("Response", ["status_code", "content", "headers"])
"""The result of StdlibSession.request(), with the names that requests uses."""

TLS_ERRORS = (ssl.SSLError, getattr(ssl, "CertificateError", ssl.SSLError))
"""A host name mismatch is not an SSLError before Python 3.7, and Python 2.7.8 has no exception for it."""


def basic_auth(username, password):
    # type: (t.Any, t.Any) -> dict[str, str]
    """Return the Authorization header, or no header without a user name."""
    if not username:
        return {}
    login = to_bytes(username) + b":" + to_bytes(password or "")
    return {"Authorization": "Basic " + to_native(base64.b64encode(login))}


class HttpClient(object):
    """A keep-alive connection to one server. server describes it in error messages."""

    def __init__(self, params, server):
        # type: (dict[str, t.Any], str) -> None
        self.url = connection.base_url(params)
        self._server = server
        self._headers = basic_auth(params["username"], params["password"])
        self._headers["User-Agent"] = connection.USER_AGENT
        self._params = params
        self._http = _connection(params)

    def send(self, method, path, data=None, headers=None):
        # type: (str, str, t.Optional[bytes], t.Optional[dict[str, str]]) -> Reply
        """Return the response, whatever its status. After a failure, the next request reconnects."""
        with self.stream(method, path, data, headers) as response:
            return Reply(response.status, to_native(response.read(), errors="surrogate_or_replace"), response)

    @contextlib.contextmanager
    def stream(self, method, path, data=None, headers=None):
        # type: (str, str, t.Optional[bytes], t.Optional[dict[str, str]]) -> t.Iterator[t.Any]
        """Yield the unread response. Read it to its end, or call close()."""
        try:
            if routing.current() and not self._http.sock:
                self._http.sock = _routed_socket(self._params)
            with runtime().network():
                self._http.request(method, path, data, dict(self._headers, **(headers or {})))
            yield self._http.getresponse()
        except TLS_ERRORS as error:
            self.close()
            if "timed out" in str(error):  # Python 2.7 raises no socket.timeout with TLS
                raise connection.Unreachable(self.url, str(error), self._server, has_timed_out=True)
            raise connection.untrusted(self.url, str(error))
        except (EnvironmentError, HTTPException) as error:
            self.close()
            # An HTTPException may quote the URL, which can hold a password with InfluxDB 0.8.
            cause = str(error) if isinstance(error, EnvironmentError) else ""
            has_timed_out = isinstance(error, socket.timeout)
            raise connection.Unreachable(self.url, cause or type(error).__name__, self._server, has_timed_out)

    def close(self):
        # type: () -> None
        self._http.close()


class StdlibSession(object):
    """Replaces requests.Session in a product's client. One connection per request; no cookies and no streaming."""

    def __init__(self, params, server):
        # type: (dict[str, t.Any], str) -> None
        self.auth = (None, None)  # type: t.Any
        self.headers = {"Connection": "close"}
        self._params = params
        self._server = server

    def request(self, method, url, data=None, headers=None, **_options):
        # type: (str, str, t.Any, t.Optional[dict[str, str]], t.Any) -> Response
        """Send one request. The timeout and the TLS settings come from the module's parameters."""
        parts = urlsplit(to_native(url))
        params = dict(self._params, host=parts.hostname, port=parts.port, ssl=parts.scheme == "https")
        params["username"], params["password"] = self.auth
        path = parts.path or "/"
        if parts.query:
            path += "?" + parts.query
        client = HttpClient(params, self._server)
        all_headers = dict(self.headers, **(headers or {}))
        if isinstance(data, dict):
            data = to_bytes(urlencode(data))
            all_headers["Content-Type"] = "application/x-www-form-urlencoded"
        with contextlib.closing(client), client.stream(method, path, data, all_headers) as response:
            return Response(response.status, response.read(), response.msg)

    def close(self):
        # type: () -> None
        """Do nothing, because no connection stays open."""


def _routed_socket(params):
    # type: (dict[str, t.Any]) -> t.Any
    """Return a socket on the controller's route to the server, after the TLS handshake if there is one."""
    host = to_native(params["host"]).strip("[]")
    connected = routing.connect(host, int(params["port"]), params["timeout"], needs_privacy=not params["ssl"])
    if not params["ssl"]:
        return connected
    context = connection.tls_context(params["validate_certs"], params["ca_path"])
    return context.wrap_socket(connected, server_hostname=host)


def _connection(params):
    # type: (dict[str, t.Any]) -> t.Any
    """Return a connection that the first request opens."""
    host = to_native(params["host"]).strip("[]")
    port = int(params["port"])
    if not params["ssl"]:
        return HTTPConnection(host, port, timeout=params["timeout"])
    try:
        context = connection.tls_context(params["validate_certs"], params["ca_path"])
    except EnvironmentError as error:
        raise FleetError(
            "Cannot load the CA certificates: {0}".format(error), remedy="set ca_path to a PEM file", reason="tls"
        )
    if not context:  # before Python 2.7.9
        return HTTPSConnection(host, port, timeout=params["timeout"])
    return HTTPSConnection(host, port, timeout=params["timeout"], context=context)
