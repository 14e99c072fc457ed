# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Sends HTTP requests to CouchDB with basic or cookie authentication, and turns error responses into FleetError."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import json
import time

from ansible.module_utils.common.text.converters import to_bytes, to_native, to_text

from ..._errors import FleetError
from ..._http import connection
from ..._http import session as http_session
from ..._http.client import StdlibSession

try:
    from typing import Any, Callable, Dict, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

Response = collections.namedtuple("Response", ["code", "text"])
"""code: HTTP status; text: the body, or a stream to read it from."""

SERVER = "a node of CouchDB or Cloudant Local"
RETRY_PAUSE = 0.5
LOCKOUT = "CouchDB's authentication lockout rejects this user from this address, even with the right password"
LOCKOUT_REMEDY = (
    "correct or stop the client that sends a wrong password, which may be an earlier run; CouchDB logs 'Authentication failed for user'."
    " Then run again once the lockout has ended, with a restart or after [chttpd_auth_lockout] max_lifetime (5 minutes by default)."
    " Or run as an administrator that no other client uses"
)


class Transport(object):
    """Sends requests, with credentials or without. pause is time.sleep or what a test puts in its place."""

    def __init__(self, params, pause=time.sleep, stdlib=False):
        # type: (Dict[str, Any], Callable[[float], Any], bool) -> None
        self._stdlib = stdlib
        self._params = params
        self._pause = pause
        self._url = connection.base_url(params)
        self._anonymous = self._new_session()
        self._session = self._new_session()
        self._logged_in = False
        self.requests = 0
        if self.has_credentials and params["auth"] == "basic":
            # As bytes, for requests would send text as Latin-1.
            self._session.auth = (to_bytes(params["username"]), to_bytes(params["password"] or ""))

    @property
    def has_credentials(self):
        # type: () -> bool
        return bool(self._params["username"])

    def request(self, method, url, body=None, anonymous=False, headers=None, stream=False):
        # type: (str, str, Any, bool, Optional[Dict[str, str]], bool) -> Response
        """Send body as JSON and return the response of any status. With stream, a successful body is a file object."""
        with http_session.request_errors(self._url, SERVER):
            if anonymous or not self._needs_login():
                return self._send(self._anonymous if anonymous else self._session, method, url, body, headers, stream)
            if not self._logged_in:
                self._log_in()
            response = self._send(self._session, method, url, body, headers, stream)
            if response.code == 401:  # the cookie is valid for ten minutes
                self._log_in()
                response = self._send(self._session, method, url, body, headers, stream)
            return response

    def _needs_login(self):
        # type: () -> bool
        return self.has_credentials and self._params["auth"] == "cookie"

    def _log_in(self):
        # type: () -> None
        """Log in. The session stores the cookie."""
        body = {"name": self._params["username"], "password": self._params["password"] or ""}
        response = self._send(self._session, "POST", self._url + "/_session", body)
        if response.code != 200:
            raise http_error(self._url, "POST /_session", response)
        self._logged_in = True

    def _send(self, session, method, url, body, headers=None, stream=False):
        # type: (Any, str, str, Any, Optional[Dict[str, str]], bool) -> Response
        attempts = 1 + (self._params["retries"] if method == "GET" else 0)
        while True:
            attempts -= 1
            try:
                return self._send_once(session, method, url, body, headers, stream)
            except http_session.NETWORK_ERRORS as error:
                if not attempts or not http_session.is_retryable(error):
                    raise
                self._pause(RETRY_PAUSE)

    def _send_once(self, session, method, url, body, headers, stream):
        # type: (Any, str, str, Any, Optional[Dict[str, str]], bool) -> Response
        self.requests += 1
        response = session.request(
            method,
            url,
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
        # type: () -> Any
        session = StdlibSession(self._params, SERVER) if self._stdlib else http_session.new_session()  # type: Any
        session.verify = http_session.verification(self._params)
        session.headers.update({"Accept": "application/json", "Content-Type": "application/json"})
        return session


def http_error(url, request, response):
    # type: (str, str, Response) -> FleetError
    error, words = _error(response.text)
    found = "{0} returned {1} for {2}: {3}".format(url, response.code, request, words)
    if response.code == 403 and "temporarily locked" in words:
        found = "{0} returned 403 for {1}: {2}".format(url, request, LOCKOUT)
        return FleetError(found, remedy=LOCKOUT_REMEDY, reason="credentials", http_status=403)
    if response.code in (401, 403):
        expected, remedy = "the right of a server administrator", "set username and password to those of one"
        return FleetError(found, expected, remedy, reason="credentials", http_status=response.code)
    if error == "nodedown":
        remedy = "start the node, or take it out of maintenance; /_membership shows who is connected"
        return FleetError(found, "a node that is up", remedy, reason="node-down", http_status=response.code)
    if error == "not_found":
        remedy = "check the name; /_membership lists nodes, /_all_dbs databases"
        return FleetError(found, "something that exists", remedy, reason="not-found", http_status=response.code)
    remedy = "see the log of the server, and check that host and port are those of a node"
    return FleetError(found, "a successful response", remedy, reason="server", http_status=response.code)


def _error(text):
    # type: (str) -> Tuple[str, str]
    """Return the name and the description of a JSON error, or the start of any other body."""
    try:
        document = json.loads(text)
        error = to_native(document["error"])
    except (ValueError, KeyError, TypeError):
        return "", to_native(text).strip()[:200]
    return error, "{0}, {1}".format(error, to_native(document.get("reason")))
