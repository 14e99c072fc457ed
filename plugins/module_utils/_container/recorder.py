# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Records what a client such as Compose would do to an engine, without letting it.

The client gets a socket of its own. Only its reads, GET and HEAD, reach the engine. Every other request is recorded,
and gets a response as if it had succeeded. The result is exact for every version of the client, because nothing here
knows how it reads its files.

Once the client has created its new container and turns to the running one, it gets an error. What it would do after
that is not seen.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import json
import os
import re
import shutil
import tempfile
import threading

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._runtime import description
from .._runtime.engine import (
    SHORT_ID_LENGTH,
    Engine,  # noqa: F401
)
from .._stdlib import BaseHTTPRequestHandler, ThreadingMixIn, UnixStreamServer, parse_qs, unquote
from . import docker_api
from .docker_api import Response
from .docker_create import Request
from .plain import SUCCESSOR

NEW_ID = "0123456789ab" * 5 + "cdef"
"""The id that the client gets for the container that it creates."""
_PATH = re.compile(r"(?P<version>/v[\d.]+)?/(?P<kind>[^/?]*)/?(?P<rest>[^?]*)\??(?P<query>.*)")
"""As in /v1.41/containers/create?name=db, whose kind is containers and whose rest is create."""
_FRAMING = ("connection", "content-length", "transfer-encoding")
"""The headers of the engine's response that are not passed on."""
_SHUTDOWN_POLL_SECONDS = 0.02


def _json(status, value):
    # type: (int, t.Any) -> Response
    return Response(status, [("Content-Type", "application/json")], json.dumps(value).encode("ascii"))


class Recording(object):
    """Takes the place of an engine's API, and keeps what the client requests.

    running: the description of the container that the client is to replace. hides_running: whether lists omit it and
    its successor.
    """

    def __init__(self, engine, running, hides_running=False):
        # type: (Engine, dict[str, t.Any], bool) -> None
        self._engine = engine
        self._running = running
        self._hides_running = hides_running
        self._invented = {}  # type: dict[str, dict[str, t.Any]]
        """The networks and volumes that the client believes to have created, by KIND/NAME."""
        self.requests = []  # type: list[Request]
        """One for each container that the client would create."""
        self.side_effects = []  # type: list[str]
        """What the client would do to anything but that container."""
        self.was_used = False
        self.is_complete = False
        """Whether the client has created the new container and turned to the old one. It then gets an error."""

    def respond(self, method, path, body):
        # type: (str, str, bytes) -> Response
        """Pass a read on to the engine, or record any other request."""
        self.was_used = True
        parts = _PATH.match(path)
        if not parts:
            return _json(400, {"message": "not a path"})
        kind = parts.group("kind")
        rest = unquote(parts.group("rest"))
        if method in ("GET", "HEAD"):
            return self._read(method, path, kind, rest)
        content = docker_api.parsed(body)
        if kind == "containers" and rest == "create":
            names = parse_qs(parts.group("query")).get("name", ())
            return self._create("".join(names), content, parts.group("version") or "")
        return self._record_change(method, kind, rest, content)

    def _record_change(self, method, kind, rest, content):
        # type: (str, str, str, dict[str, t.Any]) -> Response
        """Record a request that is neither a read nor the creation of a container."""
        name, _slash, action = rest.partition("/")
        if kind in ("networks", "volumes") and rest == "create":  # the container shows whether it uses them
            invented = dict(content, Id=content["Name"], Containers={})  # type: dict[str, t.Any]
            self._invented[kind + "/" + content["Name"]] = invented
            return _json(201, invented)
        if kind == "networks" and action:
            self._connect(name, action, content)
            return _json(200, {})
        if kind == "containers" and name == NEW_ID:  # it copies configs and secrets
            return _json(200, {})
        if kind == "containers" and name == self._running["Id"] and self.requests:
            self.is_complete = True
            return _json(500, {"message": "the recording has ended"})
        self._note_side_effect(method, kind, name)
        return Response(204, [], b"")

    def _read(self, method, path, kind, rest):
        # type: (str, str, str, str) -> Response
        """Return the engine's response, adapted to what the client believes to have done."""
        if kind + "/" + rest in self._invented:
            return _json(200, self._invented[kind + "/" + rest])
        if kind == "containers" and rest == NEW_ID + "/json":
            return _json(200, self._new_container())
        response = docker_api.send(self._engine, method, path)
        if kind == "images" and response.status == 404:  # the defined image need not have been pulled
            return docker_api.send(self._engine, method, "/images/{0}/json".format(self._running["Image"]))
        is_list = kind == "containers" and rest == "json"
        if is_list and self._hides_running and response.status == 200:
            hidden_names = {self._running["Name"], self._running["Name"] + SUCCESSOR}
            containers = docker_api.parsed(response.body)
            return _json(200, [container for container in containers if hidden_names.isdisjoint(container["Names"])])
        return response

    def _create(self, name, body, version):
        # type: (str, dict[str, t.Any], str) -> Response
        """Record the request for a container, under its final name and with the networks that it starts with."""
        # Compose puts the old container's id before the name, and renames the new one once the old one is gone.
        name = re.sub("^/?{0}_".format(self._running["Id"][:SHORT_ID_LENGTH]), "", name)
        self.requests.append(Request(name, body, networks={}, version=version))
        first = description.first_network(body.get("HostConfig") or {})
        networking = body.get("NetworkingConfig") or {}
        endpoints = networking.get("EndpointsConfig") or {}
        is_network = ":" not in first and first not in ("host", "none")  # and not a mode, such as container:NAME
        if is_network:
            self._connect(first, "connect", {"Container": NEW_ID})
        for network, endpoint in endpoints.items():
            self._connect(network, "connect", {"Container": NEW_ID, "EndpointConfig": endpoint})
        return _json(201, {"Id": NEW_ID, "Warnings": []})

    def _new_container(self):
        # type: () -> dict[str, t.Any]
        """Return a minimal description of the container that the client believes to have created."""
        request = self.requests[-1]
        return {
            "Id": NEW_ID,
            "Name": "/" + request.name,
            "Config": {"Labels": request.body.get("Labels")},
            "State": {"Running": False},
            "NetworkSettings": {"Networks": {}},
        }

    def _connect(self, network, action, content):
        # type: (str, str, dict[str, t.Any]) -> None
        """Record a connection of the new container. Connecting or disconnecting any other is a side effect."""
        network = self._name_of("networks", network)
        if content.get("Container") != NEW_ID:
            self._add_side_effect("the network {0}, whose containers would be disconnected".format(network))
        elif action == "connect":
            endpoint = dict(content.get("EndpointConfig") or {})
            short_id = NEW_ID[:SHORT_ID_LENGTH]
            endpoint["Aliases"] = [alias for alias in endpoint.get("Aliases") or () if alias != short_id]
            self.requests[-1].networks[network] = endpoint

    def _note_side_effect(self, method, kind, name):
        # type: (str, str, str) -> None
        """Record a request as a side effect, unless it is about the running container."""
        if kind == "images":
            self._add_side_effect("the image, which would be pulled")
        elif name != self._running["Id"]:
            singular = kind.rstrip("s")
            effect = "removed" if method == "DELETE" else "stopped or changed"
            self._add_side_effect("the {0} {1}, which would be {2}".format(singular, self._name_of(kind, name), effect))

    def _add_side_effect(self, text):
        # type: (str) -> None
        if text not in self.side_effects:
            self.side_effects.append(text)

    def _name_of(self, kind, name):
        # type: (str, str) -> str
        """Return the name of an object that a client may have given by its id."""
        if not re.match(r"[0-9a-f]{12,64}\Z", name):
            return name
        path = "/{0}/{1}".format(kind, name)
        if kind == "containers":
            path += "/json"
        described = docker_api.parsed(docker_api.send(self._engine, "GET", path).body)
        return str(described.get("Name", name)).lstrip("/")


class _Server(ThreadingMixIn, UnixStreamServer):
    daemon_threads = True
    block_on_close = False
    recording = None  # type: t.Any


class _Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server = None  # type: t.Any

    def _serve(self):
        # type: () -> None
        try:
            response = self.server.recording.respond(self.command, self.path, self._body())
        except FleetError as error:
            response = _json(500, {"message": str(error)})
        self.send_response(response.status)
        for name, value in response.headers:
            if name.lower() not in _FRAMING:
                self.send_header(name, value)
        self.send_header("Content-Length", str(len(response.body)))
        self.end_headers()
        if response.body:
            self.wfile.write(response.body)

    do_GET = do_HEAD = do_POST = do_PUT = do_DELETE = _serve

    def _body(self):
        # type: () -> bytes
        if self.headers.get("Transfer-Encoding") != "chunked":
            return self.rfile.read(int(self.headers.get("Content-Length") or 0))
        chunks = []
        while True:
            size = int(self.rfile.readline().split(b";")[0], 16)
            chunks.append(self.rfile.read(size))
            self.rfile.readline()
            if not size:
                return b"".join(chunks)

    def log_message(self, *_arguments):
        # type: (*t.Any) -> None
        """Log nothing: a module's error output belongs to Ansible."""


@contextlib.contextmanager
def listening(recording, parent=None):
    # type: (Recording, t.Optional[str]) -> t.Iterator[str]
    """Yield the DOCKER_HOST of a socket that only root can reach. parent: the directory for it."""
    directory = tempfile.mkdtemp(dir=parent)
    path = os.path.join(directory, "socket")
    server = _Server(path, _Handler)
    server.recording = recording
    thread = threading.Thread(target=server.serve_forever, args=(_SHUTDOWN_POLL_SECONDS,))
    thread.start()
    try:
        yield "unix://" + path
    finally:
        server.shutdown()
        server.server_close()
        shutil.rmtree(directory)
