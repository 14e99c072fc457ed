# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Sends one request to a server on the node, for a caller that judges the status itself."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import contextlib

from ansible.module_utils.common.text.converters import to_native

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._http.connection import USER_AGENT
from ..._http.ready import Probe
from ..._stdlib import HTTPException
from ..api.query import encode_form

MAX_BYTES = 1 << 16
Response = collections.namedtuple("Response", ["status", "text"])


def send(params, method, path, query=None, body=None, headers=None):
    # type: (dict[str, t.Any], str, str, t.Optional[dict[str, t.Any]], t.Optional[bytes], t.Optional[dict[str, str]]) -> Response
    """Return the status and the first MAX_BYTES of a response. Raises FleetError if there is none.

    params: the options url, certificate and timeout.
    """
    probe = Probe(params["url"].rstrip("/") + "/ping", certificate=params["certificate"])
    if query:
        path += "?" + to_native(encode_form(query))
    return send_through(lambda: probe.connection(params["timeout"]), params["url"], method, path, body, headers)


def send_through(connect, address, method, path, body=None, headers=None):
    # type: (t.Callable[[], t.Any], str, str, str, t.Optional[bytes], t.Optional[dict[str, str]]) -> Response
    """Like send(), over the connection that connect() returns. address names the server in an error."""
    all_headers = {"User-Agent": USER_AGENT, "Connection": "close"}
    all_headers.update(headers or {})
    try:
        with contextlib.closing(connect()) as connection:
            connection.request(method, path, body, all_headers)
            response = connection.getresponse()
            text = response.read(MAX_BYTES).decode("utf-8", "replace")
            return Response(response.status, to_native(text))
    except (EnvironmentError, HTTPException) as error:
        raise FleetError("The server does not respond at {0}: {1}".format(address, error), reason="unreachable")
