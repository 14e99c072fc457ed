# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Opens the controller's connections to an API: directly where that works, otherwise through a relay in an SSH session.

The relay lies below TLS and HTTP, so host names, CA files and client libraries are the same on both routes.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import errno
import hashlib
import json
import os
import socket
import subprocess
import tempfile

from ansible.module_utils.common.text.converters import to_bytes, to_native

from .relay import MARKER

try:
    from typing import Any, Dict, Iterator, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

ENVIRONMENT = "DBFLEET_ROUTES"
"""Names the file of SavedRoutes."""
DIRECT_TIMEOUT = 3.5
"""Seconds until a port counts as filtered. TCP has sent three SYNs by then."""
LOGIN_TIMEOUT = 20
"""Seconds that ssh gets in addition to the request's timeout."""
BOOTSTRAP = "import sys; exec(sys.stdin.read(int(sys.stdin.readline())))"
"""The Python command that a relay's argv has to run."""

_active = []  # type: List[Any]


class SavedRoutes(object):
    """The routes that plugin_utils._ansible.ssh_routes.Routes saved for a module in a separate process."""

    def __init__(self, path):
        # type: (str) -> None
        with open(path) as stream:
            self._saved = json.load(stream)
        self.directory = os.path.dirname(path)

    def requires_relay(self, host):
        # type: (str) -> bool
        return host in self._saved["required"]

    def relay(self, host):
        # type: (str) -> Any
        return self._saved["relays"].get(host)


@contextlib.contextmanager
def using(routes):
    # type: (Any) -> Iterator[None]
    """Apply routes to all connections of this process."""
    _active.append(routes)
    try:
        yield
    finally:
        _active.pop()


def current():
    # type: () -> Any
    """Return the routes of the running task; None on a node."""
    if not _active and os.environ.get(ENVIRONMENT):
        _active.append(SavedRoutes(os.environ[ENVIRONMENT]))
    return _active[-1] if _active else None


def connect(host, port, timeout):
    # type: (str, int, float) -> Any
    """Return a connected socket.

    The first route that works is kept for the run. A filtered port thus costs one timeout, and an API that stops accepting
    direct connections after an upgrade fails its health check instead of passing it over SSH.
    """
    routes, host = current(), host.strip("[]").lower()
    memo = os.path.join(routes.directory, hashlib.sha256(to_bytes(u"{0} {1}".format(host, port))).hexdigest())
    if routes.requires_relay(host):
        return _relayed(routes.relay(host), host, port, timeout)
    if os.path.exists(memo + ".direct"):
        return _direct(host, port, timeout)
    if not os.path.exists(memo + ".ssh"):
        try:
            return _remember(memo + ".direct", _direct(host, port, min(timeout, DIRECT_TIMEOUT)), timeout)
        except EnvironmentError as error:
            was_interrupted = isinstance(error, socket.timeout) and timeout > DIRECT_TIMEOUT
            if not routes.relay(host) and not was_interrupted:
                raise
    relay = routes.relay(host)
    return (
        _remember(memo + ".ssh", _relayed(relay, host, port, timeout), timeout)
        if relay
        else _direct(host, port, timeout)
    )


def _remember(path, connected, timeout):
    # type: (str, Any, float) -> Any
    open(path, "a").close()
    connected.settimeout(timeout)
    return connected


def _direct(host, port, timeout):
    # type: (str, int, float) -> Any
    connected = socket.create_connection((host, port), timeout)
    connected.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return connected


def _relayed(relay, host, port, timeout):
    # type: (Dict[str, Any], str, int, float) -> Any
    """Return a socket to the standard input and output of ssh, which exits when the socket is closed."""
    host = relay.get("address") or host
    program = to_bytes(
        "{0}\nserve({1}, {2:d}, {3}, {4:f})\n".format(relay["source"], json.dumps(host), port, relay["is_own"], timeout)
    )
    ours, theirs = socket.socketpair()
    ours.settimeout(timeout + LOGIN_TIMEOUT)
    with tempfile.TemporaryFile() as errors:
        with contextlib.closing(theirs):
            process = subprocess.Popen(  # pylint: disable=ansible-bad-function
                relay["argv"], stdin=theirs.fileno(), stdout=theirs.fileno(), stderr=errors, close_fds=True
            )
        status = _start(ours, program)
        if status == "0":
            ours.settimeout(timeout)
            return ours
        ours.close()
        process.terminate()
        process.wait()
        errors.seek(0)
        lines = [
            line for line in to_native(errors.read()).splitlines() if line.strip() and not line.startswith("debug")
        ]
    code, text = status.split(" ", 1) if status else (str(errno.EHOSTUNREACH), lines[-1] if lines else "no response")
    raise socket.error(int(code), "{0}, through SSH to {1}".format(text.rstrip("."), relay["node"]))


def _start(channel, program):
    # type: (Any, bytes) -> Optional[str]
    """Send the relay's source and return its status line, or None if the session fails first."""
    line = b""
    try:
        channel.sendall(to_bytes("{0}\n".format(len(program))) + program)
        for byte in iter(lambda: channel.recv(1), b""):
            if byte == b"\n" and MARKER in line:
                return to_native(line.partition(MARKER)[2])
            line = b"" if byte == b"\n" else line + byte
    except EnvironmentError:
        return None
    return None
