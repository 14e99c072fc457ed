# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Selects the HTTP clients of the cluster modules.

influxd-ctl makes them run on a meta node, which seldom has requests or influxdb. They use the standard library there.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

# pylint: disable=unknown-option-value,use-yield-from  # Python 2.7 has no yield from, and older pylint lacks the rule

import contextlib

from ansible.module_utils.common.text.converters import to_native

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._http import connection, session
from ..._http.client import HttpClient, StdlibSession
from ..api import client, query


def open_session(params, server):
    # type: (dict[str, t.Any], str) -> t.Any
    """Return a session of requests, or its substitute. server describes the server in error messages."""
    if session.IMPORT_ERROR:
        return StdlibSession(params, server)
    return session.new_session()


def query_client(params):
    # type: (dict[str, t.Any]) -> client.Client
    """Return a client that reads from a data node."""
    try:
        return client.connect(params)
    except FleetError as error:
        if error.facts["reason"] != "library":
            raise
    return _StdlibClient(params)


class _StdlibClient(client.Client):
    """Only pings and reads. Each request has its own connection, because several responses are read at a time."""

    def __init__(self, params):
        # type: (dict[str, t.Any]) -> None
        super(_StdlibClient, self).__init__(None, connection.base_url(params), None, patience=params["timeout"])
        self._params = params

    def ping(self):
        # type: () -> dict[str, t.Any]
        with contextlib.closing(HttpClient(self._params, query.SERVER)) as http:
            response = http.send("GET", "/ping").headers
        return self._version_in(response.msg)

    def _response(self, params):
        # type: (dict[str, str]) -> t.Iterator[bytes]
        path = "/query?" + to_native(query.encode_form(params))
        with contextlib.closing(HttpClient(self._params, query.SERVER)) as http, http.stream("GET", path) as response:
            if response.status != 200:
                raise client.status_error(self.url, response.status, connection.error_text(response.read()))
            for piece in query.body_of(response, self.url):
                yield piece
