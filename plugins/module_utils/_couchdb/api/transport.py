# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Sends HTTP requests to CouchDB with basic or cookie authentication, and turns error responses into FleetError."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import json
import re
import time

from ansible.module_utils.common.text.converters import to_bytes, to_native, to_text

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._http import connection
from ..._http import session as http_session
from ..._http.client import StdlibSession
from .request_kinds import BUILDS, STOPS, kind_of

Response = collections.namedtuple("Response", ["code", "text"])
"""code: HTTP status; text: the body, or a stream to read it from."""
ErrorBody = collections.namedtuple("ErrorBody", ["name", "description"])
"""name is CouchDB's, such as not_found, or "" if the body is not one of its errors."""

SERVER = "a node of CouchDB or Cloudant Local"
RETRY_PAUSE = 0.5
"""Seconds before a request is repeated."""
LONGEST_ERROR = 200
MARK = "dbfleet=1"
"""Ends the query of each request, because CouchDB's log has no user agent. CouchDB ignores unknown parameters."""
UNBUFFERED = "buffer_response=false"
"""Overrides [chttpd] buffer_response, with which the server collects a whole list in memory, even after we hang up."""
DESIGN_FUNCTION = re.compile(r"/_design/[^/]+/_(view|search|nouveau|show)/")
"""A request that runs a user's code, and so can hang on a healthy server."""
SLOW_FUNCTION_REMEDY = (
    "see the server's log. Correct or remove a function that hangs; for a slow one, raise the timeout"
)
LOCKED = "temporarily locked"
"""The server's words for a lockout. The error quotes them, so they survive in any message that includes it."""
LOCKOUT = "CouchDB's authentication lockout rejects this user from this address, even with the right password"
LOCKOUT_REMEDY = (
    "correct or stop the client that sends a wrong password, which may be an earlier run;"
    " CouchDB logs 'Authentication failed for user'."
    " Then run again once the lockout has ended,"
    " with a restart or after [chttpd_auth_lockout] max_lifetime (5 minutes by default)."
    " Or run as an administrator that no other client uses"
)


class Transport(object):
    """Sends requests, with credentials or without. With stdlib, it does not need the package requests."""

    def __init__(self, params, pause=time.sleep, stdlib=False):
        # type: (dict[str, t.Any], t.Callable[[float], t.Any], bool) -> None
        self._uses_stdlib = stdlib
        self._params = params
        self._pause = pause
        self._url = connection.base_url(params)
        self._anonymous_session = self._new_session()
        self._session = self._new_session()
        self._is_logged_in = False
        self.requests = 0
        if self.has_credentials and params["auth"] == "basic":
            # As bytes, for requests would send text as Latin-1.
            self._session.auth = (to_bytes(params["username"]), to_bytes(params["password"] or ""))

    @property
    def has_credentials(self):
        # type: () -> bool
        return bool(self._params["username"])

    def request(self, method, url, body=None, anonymous=False, headers=None, stream=False):
        # type: (str, str, t.Any, bool, t.Optional[dict[str, str]], bool) -> Response
        """Send body as JSON and return the response of any status. With stream, a successful body is a file object."""
        try:
            return self._request(method, url, body, anonymous, headers, stream)
        except connection.Unreachable as error:
            path = url[len(self._url) :].partition("?")[0]
            if not error.has_timed_out or not DESIGN_FUNCTION.search(path):
                raise
            problem = "{0} did not answer {1} within {2} seconds".format(self._url, path, self._params["timeout"])
            raise FleetError(problem, remedy=SLOW_FUNCTION_REMEDY, reason="unreachable", is_slow_function=True)

    def _request(self, method, url, body, anonymous, headers, stream):
        # type: (str, str, t.Any, bool, t.Optional[dict[str, str]], bool) -> Response
        with http_session.request_errors(_base_of(url), SERVER):
            if anonymous:
                return self._send(self._anonymous_session, method, url, body, headers, stream)
            if not self._uses_cookie():
                return self._send(self._session, method, url, body, headers, stream)
            if not self._is_logged_in:
                self._log_in()
            response = self._send(self._session, method, url, body, headers, stream)
            if response.code == 401:  # the cookie is valid for ten minutes
                self._log_in()
                response = self._send(self._session, method, url, body, headers, stream)
            return response

    def _uses_cookie(self):
        # type: () -> bool
        return self.has_credentials and self._params["auth"] == "cookie"

    def _log_in(self):
        # type: () -> None
        """Log in. The session stores the cookie."""
        body = {"name": self._params["username"], "password": self._params["password"] or ""}
        response = self._send(self._session, "POST", self._url + "/_session", body)
        if response.code != 200:
            raise http_error(self._url, "POST /_session", response)
        self._is_logged_in = True

    def _send(self, session, method, url, body, headers=None, stream=False):
        # type: (t.Any, str, str, t.Any, t.Optional[dict[str, str]], bool) -> Response
        """Send a request. A GET is retried after a network error that may pass."""
        retries_left = self._params["retries"] if method == "GET" else 0
        while True:
            try:
                return self._send_once(session, method, url, body, headers, stream)
            except http_session.NETWORK_ERRORS as error:
                if not retries_left or not http_session.is_retryable(error):
                    raise
                retries_left -= 1
                self._pause(RETRY_PAUSE)

    def _send_once(self, session, method, url, body, headers, stream):
        # type: (t.Any, str, str, t.Any, t.Optional[dict[str, str]], bool) -> Response
        options = [MARK]
        if kind_of(method, url, body).after_hang_up in (STOPS, BUILDS):
            options = [UNBUFFERED, MARK]
        self.requests += 1
        separator = "&" if "?" in url else "?"
        response = session.request(
            method,
            url + separator + "&".join(options),
            data=None if body is None else json.dumps(body),
            headers=headers,
            timeout=self._params["timeout"],
            allow_redirects=False,
            stream=stream,
        )
        if stream and response.status_code == 200:
            return Response(200, response.raw)
        return Response(response.status_code, to_text(response.content, errors="surrogate_or_replace"))

    def _new_session(self):
        # type: () -> t.Any
        if self._uses_stdlib:
            session = StdlibSession(self._params, SERVER)  # type: t.Any
        else:
            session = http_session.new_session()
        session.verify = http_session.verification(self._params)
        session.headers.update({"Accept": "application/json", "Content-Type": "application/json"})
        return session


def _base_of(url):
    # type: (str) -> str
    """Return a URL without its path. The port can be the node-local one."""
    scheme, _empty, address = url.split("/")[:3]
    return "{0}//{1}".format(scheme, address)


def http_error(url, request, response):
    # type: (str, str, Response) -> FleetError
    """Return the error for a response. Its facts are http_status and reason, which tells the causes apart."""
    body = _parse_error(response.text)
    if response.code == 403 and LOCKED in body.description:
        problem = "{0} returned 403 for {1} ({2}): {3}".format(url, request, LOCKED, LOCKOUT)
        return FleetError(problem, remedy=LOCKOUT_REMEDY, reason="credentials", http_status=403)
    if response.code in (401, 403):
        reason = "credentials"
        expected = "the right of a server administrator"
        remedy = "set username and password to those of one"
    elif body.name == "nodedown":
        reason = "node-down"
        expected = "a node that is up"
        remedy = "start the node, or take it out of maintenance; /_membership shows who is connected"
    elif body.name == "not_found":
        reason = "not-found"
        expected = "something that exists"
        remedy = "check the name; /_membership lists nodes, /_all_dbs databases"
    else:
        reason = "server"
        expected = "a successful response"
        remedy = "see the log of the server, and check that host and port are those of a node"
    problem = "{0} returned {1} for {2}: {3}".format(url, response.code, request, body.description)
    return FleetError(
        problem, expected, remedy, reason=reason, http_status=response.code, server_error=body.description
    )


def _parse_error(text):
    # type: (str) -> ErrorBody
    """Return the name and the description of a JSON error. The description of any other body is its start."""
    try:
        document = json.loads(text)
        name = to_native(document["error"])
    except (ValueError, KeyError, TypeError):
        return ErrorBody("", to_native(text).strip()[:LONGEST_ERROR])
    return ErrorBody(name, "{0}, {1}".format(name, to_native(document.get("reason"))))
