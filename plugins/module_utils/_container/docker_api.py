# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Sends requests to Docker's API, which Podman offers too."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import contextlib
import json
import socket

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._host.store import native
from .._runtime.engine import Engine  # noqa: F401
from .._stdlib import HTTPConnection, HTTPException

Response = collections.namedtuple("Response", ["status", "headers", "body"])
TIMEOUT = 300


def send(engine, method, path, body=None):
    # type: (Engine, str, str, t.Optional[dict[str, t.Any]]) -> Response
    """Send a request, and return the response whatever its status. Raises FleetError if there is none."""
    content = None if body is None else json.dumps(body)
    with contextlib.closing(HTTPConnection("localhost")) as connection:
        try:
            connection.sock = socket.socket(socket.AF_UNIX)
            connection.sock.settimeout(TIMEOUT)
            connection.sock.connect(engine.socket().replace("unix://", "", 1))
            connection.request(method, path, content, {"Content-Type": "application/json"})
            response = connection.getresponse()
            return Response(response.status, response.getheaders(), response.read())
        except (EnvironmentError, HTTPException) as error:
            remedy = "start {0}.socket, or set DOCKER_HOST for root to its Unix socket".format(engine.name)
            raise FleetError("{0} cannot be reached: {1}".format(engine.socket(), error), remedy=remedy)


def parsed(body):
    # type: (bytes) -> t.Any
    """Return the JSON value of a body, or {} if it has none."""
    try:
        return native(json.loads(body.decode("utf-8")))
    except ValueError:
        return {}


def post(engine, path, body):
    # type: (Engine, str, dict[str, t.Any]) -> None
    """Send a request that creates or connects a container. Raises FleetError if the engine refuses it."""
    response = send(engine, "POST", path, body)
    if response.status >= 300:
        message = parsed(response.body).get("message") or "HTTP {0}".format(response.status)
        raise FleetError("The engine cannot create the new container: " + engine.mask(message))
