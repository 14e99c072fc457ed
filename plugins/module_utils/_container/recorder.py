# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Records what a client such as Compose would do to an engine, without letting it.

The client gets a socket of its own. Its reads reach the engine. Every other request is only recorded, and answered as if it had
succeeded. The result is exact for every version of the client, because nothing here knows how it reads its files.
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

try:
    from http.server import BaseHTTPRequestHandler
    from socketserver import ThreadingMixIn, UnixStreamServer
    from urllib.parse import parse_qs, unquote
except ImportError:  # Python 2.7
    from urllib import unquote  # type: ignore[attr-defined, no-redef]

    from BaseHTTPServer import BaseHTTPRequestHandler  # type: ignore[import-not-found, no-redef]
    from SocketServer import ThreadingMixIn, UnixStreamServer  # type: ignore[import-not-found, no-redef]
    from urlparse import parse_qs  # type: ignore[import-not-found, no-redef]

from .._errors import FleetError
from .._runtime import description
from . import docker_api
from .docker_api import Response
from .docker_create import Request
from .plain import SUCCESSOR

try:
    from typing import Any, Dict, Iterator, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

NEW_ID = "0123456789ab" * 5 + "cdef"
"""The id that the client gets for the container that it creates."""
_PATH = re.compile(r"(?P<version>/v[\d.]+)?/(?P<kind>[^/?]*)/?(?P<rest>[^?]*)\??(?P<query>.*)")
_FRAMING = ("connection", "content-length", "transfer-encoding")


def _json(status, value):
    # type: (int, Any) -> Response
    return Response(status, [("Content-Type", "application/json")], json.dumps(value).encode("ascii"))


class Recording(object):
    """running: the description of the container that the client is to replace.

    hides_running: whether lists omit it and its successor.
    """

    def __init__(self, engine, running, hides_running=False):
        # type: (Any, Dict[str, Any], bool) -> None
        self._engine = engine
        self._running = running
        self._hides_running = hides_running
        self._invented = {}  # type: Dict[str, Dict[str, Any]]
        self.requests = []  # type: List[Request]
        self.side_effects = []  # type: List[str]
        """What the client would do to anything but that container."""
        self.was_used = False
        self.is_complete = False
        """Whether the client has created the new container and turned to the old one. It then gets an error."""

    def answer(self, method, path, body):
        # type: (str, str, bytes) -> Response
        self.was_used = True
        parts = _PATH.match(path)
        if not parts:
            return _json(400, {"message": "not a path"})
        version, kind, rest = parts.group("version") or "", parts.group("kind"), unquote(parts.group("rest"))
        if method in ("GET", "HEAD"):
            return self._read(method, path, kind, rest)
        content = docker_api.parsed(body)
        name, _slash, action = rest.partition("/")
        if (kind, rest) == ("containers", "create"):
            return self._create("".join(parse_qs(parts.group("query")).get("name", ())), content, version)
        if kind in ("networks", "volumes") and rest == "create":  # the container shows whether it uses them
            self._invented[kind + "/" + content["Name"]] = dict(content, Id=content["Name"], Containers={})
            return _json(201, self._invented[kind + "/" + content["Name"]])
        if kind == "networks" and action:
            self._connect(name, action, content)
            return _json(200, {})
        if kind == "containers" and name == NEW_ID:  # it copies configs and secrets
            return _json(200, {})
        if kind == "containers" and name == self._running["Id"] and self.requests:
            self.is_complete = True
            return _json(500, {"message": "the recording has ended"})
        self._note(method, kind, name)
        return Response(204, [], b"")

    def _read(self, method, path, kind, rest):
        # type: (str, str, str, str) -> Response
        if kind + "/" + rest in self._invented:
            return _json(200, self._invented[kind + "/" + rest])
        if (kind, rest) == ("containers", NEW_ID + "/json"):
            return _json(200, self._new_container())
        response = docker_api.send(self._engine, method, path)
        if kind == "images" and response.status == 404:  # the defined image need not have been pulled
            return docker_api.send(self._engine, method, "/images/{0}/json".format(self._running["Image"]))
        if (kind, rest) == ("containers", "json") and self._hides_running and response.status == 200:
            own_names = {self._running["Name"], self._running["Name"] + SUCCESSOR}
            return _json(
                200, [other for other in docker_api.parsed(response.body) if own_names.isdisjoint(other["Names"])]
            )
        return response

    def _create(self, name, body, version):
        # type: (str, Dict[str, Any], str) -> Response
        # Compose renames the new container once the old one is gone.
        name = re.sub("^/?{0}_".format(self._running["Id"][:12]), "", name)
        request = Request(name, body, {}, version)
        self.requests.append(request)
        first = description.first_network(body.get("HostConfig") or {})
        endpoints = (body.get("NetworkingConfig") or {}).get("EndpointsConfig") or {}
        if ":" not in first and first not in ("host", "none"):
            self._connect(first, "connect", {"Container": NEW_ID})
        for network, endpoint in endpoints.items():
            self._connect(network, "connect", {"Container": NEW_ID, "EndpointConfig": endpoint})
        return _json(201, {"Id": NEW_ID, "Warnings": []})

    def _new_container(self):
        # type: () -> Dict[str, Any]
        request = self.requests[-1]
        return {
            "Id": NEW_ID,
            "Name": "/" + request.name,
            "Config": {"Labels": request.body.get("Labels")},
            "State": {"Running": False},
            "NetworkSettings": {"Networks": {}},
        }

    def _connect(self, network, action, content):
        # type: (str, str, Dict[str, Any]) -> None
        network = self._name_of("networks", network)
        if content.get("Container") != NEW_ID:
            self._add_side_effect("the network {0}, whose containers would be disconnected".format(network))
        elif action == "connect":
            endpoint = dict(content.get("EndpointConfig") or {})
            endpoint["Aliases"] = [alias for alias in endpoint.get("Aliases") or () if alias != NEW_ID[:12]]
            self.requests[-1].networks[network] = endpoint

    def _note(self, method, kind, name):
        # type: (str, str, str) -> None
        if kind == "images":
            self._add_side_effect("the image, which would be pulled")
        elif name != self._running["Id"]:
            effect = "removed" if method == "DELETE" else "stopped or changed"
            self._add_side_effect(
                "the {0} {1}, which would be {2}".format(kind.rstrip("s"), self._name_of(kind, name), effect)
            )

    def _add_side_effect(self, text):
        # type: (str) -> None
        if text not in self.side_effects:
            self.side_effects.append(text)

    def _name_of(self, kind, name):
        # type: (str, str) -> str
        """Return the name of an object that a client may have given by its id."""
        if not re.match(r"[0-9a-f]{12,64}\Z", name):
            return name
        path = "/{0}/{1}{2}".format(kind, name, "/json" if kind == "containers" else "")
        return str(docker_api.parsed(docker_api.send(self._engine, "GET", path).body).get("Name", name)).lstrip("/")


class _Server(ThreadingMixIn, UnixStreamServer):
    daemon_threads = True
    block_on_close = False
    recording = None  # type: Any


class _Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server = None  # type: Any

    def _serve(self):
        # type: () -> None
        try:
            response = self.server.recording.answer(self.command, self.path, self._body())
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
        # type: (*Any) -> None
        """Log nothing: a module's error output belongs to Ansible."""


@contextlib.contextmanager
def listening(recording, parent=None):
    # type: (Recording, Optional[str]) -> Iterator[str]
    """Yield the DOCKER_HOST of a socket that only root can reach. parent: the directory for it."""
    directory = tempfile.mkdtemp(dir=parent)
    path = os.path.join(directory, "socket")
    server = _Server(path, _Handler)
    server.recording = recording
    thread = threading.Thread(target=server.serve_forever, args=(0.02,))
    thread.start()
    try:
        yield "unix://" + path
    finally:
        server.shutdown()
        server.server_close()
        shutil.rmtree(directory)
