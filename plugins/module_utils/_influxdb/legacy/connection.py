# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Authenticated requests to InfluxDB 0.7 and 0.8, with the standard library only."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json

from ansible.module_utils.common.text.converters import to_bytes, to_text

from ... import _annotations as t  # noqa: F401
from ..._http import connection
from ..._http.client import StdlibSession, basic_auth
from ..._http.ready import extract_version
from ..._stdlib import urlencode
from .client import Client, Response


def connect(params):
    # type: (dict[str, t.Any]) -> Client
    """Build a client from the module's parameters, without sending a request."""
    return Client(Transport(params))


class Transport(object):
    """Sends requests and returns the response, whatever its status."""

    def __init__(self, params):
        # type: (dict[str, t.Any]) -> None
        self.url = connection.base_url(params)
        self._session = StdlibSession(params, "an InfluxDB server")
        self._username = to_text(params["username"] or u"")
        self._password = to_text(params["password"] or u"")

    def send(self, method, path, query=(), body=None, anonymous=False):
        # type: (str, str, tuple[tuple[str, str], ...], t.Any, bool) -> Response
        """Send one request. query: pairs of name and value. body is sent as JSON. anonymous: without credentials."""
        parameters = list(query)
        headers = None
        if self._username and not anonymous:
            # The server splits basic authentication at every colon.
            if u":" in self._username or u":" in self._password:
                parameters += [("u", self._username), ("p", self._password)]
            else:
                headers = basic_auth(self._username, self._password)

        url = self.url + path
        if parameters:
            url += "?" + urlencode([(name, to_bytes(value)) for name, value in parameters])
        data = None if body is None else json.dumps(body).encode("ascii")
        response = self._session.request(method, url, data=data, headers=headers)
        text = to_text(response.content, errors="surrogate_or_replace")
        return Response(response.status_code, text, extract_version(response.headers.get("X-Influxdb-Version")))
