# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Authenticated requests to InfluxDB 0.7 and 0.8, with the standard library only."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json

try:
    from urllib.parse import urlencode
except ImportError:  # Python 2.7
    from urllib import urlencode  # type: ignore[attr-defined, no-redef]

from ansible.module_utils.common.text.converters import to_bytes, to_text

from ..._http import connection
from ..._http.client import StdlibSession, basic_auth
from ..._http.ready import extract_version
from .client import Client, Response

try:
    from typing import Any, Dict, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


def connect(params):
    # type: (Dict[str, Any]) -> Client
    """Build a client from the module's parameters, without sending a request."""
    return Client(Transport(params))


class Transport(object):
    """Sends requests and returns the response, whatever its status."""

    def __init__(self, params):
        # type: (Dict[str, Any]) -> None
        self.url = connection.base_url(params)
        self._session = StdlibSession(params, "an InfluxDB server")
        self._user = (to_text(params["username"] or u""), to_text(params["password"] or u""))

    def send(self, method, path, query=(), body=None, anonymous=False):
        # type: (str, str, Tuple[Tuple[str, str], ...], Any, bool) -> Response
        """The server splits basic authentication at every colon, so credentials that contain one go into the query string."""
        with_user = bool(self._user[0]) and not anonymous
        in_query = with_user and u":" in u"".join(self._user)
        if in_query:
            query = tuple(query) + tuple(zip(("u", "p"), self._user))
        response = self._session.request(
            method,
            self.url + path + ("?" + urlencode([(name, to_bytes(value)) for name, value in query]) if query else ""),
            data=None if body is None else json.dumps(body).encode("ascii"),
            headers=basic_auth(*self._user) if with_user and not in_query else None,
        )
        text = to_text(response.content, errors="surrogate_or_replace")
        return Response(response.status_code, text, extract_version(response.headers.get("X-Influxdb-Version")))
