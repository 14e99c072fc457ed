# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Opens the controller's connections to an API, directly or through a relay in an SSH session.

The relay lies below TLS and HTTP, so host names, CA files and client libraries are the same on both routes.

A connection that would expose a login or data goes to an inventory host only through SSH. If that host's SSH fails, it
goes through another member of the cluster, and never directly.

Any other connection is direct where that works. The first route that works for a host and port is kept for the run. A
filtered port thus costs one timeout, and an API that stops accepting direct connections after an upgrade fails its
health check instead of passing it over SSH. A route works as soon as a TCP connection is accepted, whoever accepts it.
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
import threading
import time

from ansible.module_utils.common.text.converters import to_bytes, to_native

from .. import _annotations as t  # noqa: F401
from .relay import CHUNK, HEADER, MARKER

ENVIRONMENT = "DBFLEET_ROUTES"
"""Names the file of SavedRoutes."""
DIRECT_TIMEOUT = 3.5
"""Seconds until a port counts as filtered. TCP has sent three SYNs by then."""
LOGIN_TIMEOUT = 20
"""Seconds that ssh gets in addition to the request's timeout."""
SSH_RETRY_DELAY = 30
"""Seconds for which other nodes relay in place of one whose SSH has failed. Each failure can cost a whole timeout."""
BOOTSTRAP = "import sys; exec(sys.stdin.read(int(sys.stdin.readline())))"
"""The Python command that a relay's argv has to run."""
SHOWN_LINES = 3
"""The last line of a failed session may be that of a logout script."""
CONNECTED = "0"
"""The relay's status line after a success. Any other has an errno and its text."""

_active = []  # type: list[t.Any]
"""The stack of routes that using() has applied."""
_pools = {}  # type: dict[t.Any, t.Any]
"""The connection pools of shared_pool()."""
_POOLS_LOCK = threading.Lock()


class SessionError(socket.error):
    """The relay did not start, so the state of the server is unknown."""


class SavedRoutes(object):
    """The routes that plugin_utils._ansible.ssh_routes.Routes saved for a module in a separate process."""

    def __init__(self, path):
        # type: (str) -> None
        with open(path) as stream:
            self._saved = json.load(stream)
        self.directory = os.path.dirname(path)

    def requires_relay(self, host):
        # type: (str) -> bool
        """Return whether no direct connection may be tried."""
        return host in self._saved["required"]

    def relay(self, host):
        # type: (str) -> t.Any
        """Return the parameters of the relay to a host, or None if there is none."""
        return self._saved["relays"].get(host)

    def private_relays(self, host):
        # type: (str) -> t.Iterable[dict[str, t.Any]]
        """Return the relays that may carry plain text to a host, best first; none if a direct connection may."""
        relays = self._saved["private"].get(host, self._saved["reported"])  # type: list[dict[str, t.Any]]
        return relays


@contextlib.contextmanager
def using(routes):
    # type: (t.Any) -> t.Iterator[None]
    """Apply routes to all connections of this process."""
    _active.append(routes)
    try:
        yield
    finally:
        _active.pop()
        while _pools and not _active:
            _key, pool = _pools.popitem()
            pool.close_shared()


def shared_pool(key, create):
    # type: (t.Any, t.Callable[[], t.Any]) -> t.Any
    """Return the one pool for a key that all clients of the task use. Its close_shared() is called at the task's end.

    Modules create a client for each database, and each new relay costs an SSH session and a Python on the node.
    """
    with _POOLS_LOCK:
        if key not in _pools:
            _pools[key] = create()
        return _pools[key]


def current():
    # type: () -> t.Any
    """Return the routes of the running task; None on a node."""
    if not _active and os.environ.get(ENVIRONMENT):
        _active.append(SavedRoutes(os.environ[ENVIRONMENT]))
    return _active[-1] if _active else None


def connect(host, port, timeout, needs_privacy):
    # type: (str, int, float, bool) -> t.Any
    """Return a connected socket. Raises EnvironmentError like socket.create_connection().

    needs_privacy: the connection can carry a login or data, and has no TLS.
    """
    routes = current()
    host = host.strip("[]").lower()
    if routes.requires_relay(host):
        return _relayed(routes.relay(host), host, port, timeout)
    if needs_privacy:
        connected = _connect_privately(routes, host, port, timeout)
        if connected:
            return connected
    return _connect_by_any_route(routes, host, port, timeout)


def _connect_privately(routes, host, port, timeout):
    # type: (t.Any, str, int, float) -> t.Any
    """Return a socket through the first private relay that starts, or None if the host has no such relays."""
    errors = []
    for relay in _relays_to_try(routes, routes.private_relays(host)):
        try:
            return _relayed(relay, host, port, timeout)
        except SessionError as error:
            open(_marker(routes, relay["node"], "failed"), "w").close()
            errors.append(error)
    if errors:
        raise SessionError(errno.EHOSTUNREACH, "{0}; without TLS, requests need SSH".format(errors[0].strerror))
    return None


def _relays_to_try(routes, relays):
    # type: (t.Any, t.Iterable[dict[str, t.Any]]) -> t.Iterator[dict[str, t.Any]]
    """Yield the relays whose SSH has not failed recently. If all have failed, yield only the first."""
    failed = []
    has_working = False
    for relay in relays:
        marker = _marker(routes, relay["node"], "failed")
        if os.path.exists(marker) and time.time() - os.path.getmtime(marker) < SSH_RETRY_DELAY:
            failed.append(relay)
        else:
            has_working = True
            yield relay
    if failed and not has_working:
        yield failed[0]


def _marker(routes, subject, state):
    # type: (t.Any, str, str) -> str
    """Return the path of a file that records a state for all processes of the run."""
    return os.path.join(routes.directory, "{0}.{1}".format(hashlib.sha256(to_bytes(subject)).hexdigest(), state))


def _connect_by_any_route(routes, host, port, timeout):
    # type: (t.Any, str, int, float) -> t.Any
    """Return a socket on the route that has worked before. The first time, prefer the direct one."""
    endpoint = u"{0} {1}".format(host, port)
    direct_marker = _marker(routes, endpoint, "direct")
    ssh_marker = _marker(routes, endpoint, "ssh")
    if os.path.exists(direct_marker):
        return _direct(host, port, timeout)
    if not os.path.exists(ssh_marker):
        try:
            connected = _direct(host, port, min(timeout, DIRECT_TIMEOUT))
            return _remember(direct_marker, connected, timeout)
        except EnvironmentError as error:
            was_cut_short = isinstance(error, socket.timeout) and timeout > DIRECT_TIMEOUT
            if not routes.relay(host) and not was_cut_short:
                raise
    relay = routes.relay(host)
    if not relay:
        # There is no other route, so the direct one gets its whole timeout.
        return _direct(host, port, timeout)
    connected = _relayed(relay, host, port, timeout)
    return _remember(ssh_marker, connected, timeout)


def _remember(marker, connected, timeout):
    # type: (str, t.Any, float) -> t.Any
    """Create the marker of the route that a socket has taken, and return the socket with the request's timeout."""
    open(marker, "a").close()
    connected.settimeout(timeout)
    return connected


def _direct(host, port, timeout):
    # type: (str, int, float) -> t.Any
    connected = socket.create_connection((host, port), timeout)
    connected.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return connected


def _relayed(relay, host, port, timeout):
    # type: (dict[str, t.Any], str, int, float) -> t.Any
    """Return a socket that leads through ssh, which exits when the socket is closed."""
    program = _relay_program(relay, host, port, timeout)
    our_end, ssh_end = socket.socketpair()
    our_end.settimeout(timeout + LOGIN_TIMEOUT)
    with tempfile.TemporaryFile() as errors:
        with contextlib.closing(ssh_end):
            process = subprocess.Popen(  # pylint: disable=ansible-bad-function
                relay["argv"], stdin=ssh_end.fileno(), stdout=ssh_end.fileno(), stderr=errors, close_fds=True
            )
        status = _start_relay(our_end, program)
        if status == CONNECTED:
            return _without_logout_output(our_end, timeout)
        our_end.close()
        process.terminate()
        process.wait()
        errors.seek(0)
        ssh_output = to_native(errors.read())
    raise _relay_error(relay["node"], status, ssh_output)


def _without_logout_output(session, timeout):
    # type: (t.Any, float) -> t.Any
    """Return a socket that carries only the server's bytes, given that of a session whose relay has connected."""
    session.settimeout(None)
    client, client_peer = socket.socketpair()
    client_peer.settimeout(None)
    client.settimeout(timeout)

    def forward():
        # type: () -> None
        with contextlib.closing(session), contextlib.closing(client_peer):
            requests = _start_thread(_forward_requests, client_peer, session)
            _forward_responses(session, client_peer)
            _shut_down(session, socket.SHUT_RDWR)
            _shut_down(client_peer, socket.SHUT_RDWR)
            requests.join()

    _start_thread(forward)
    return client


def _start_thread(function, *arguments):
    # type: (t.Any, *t.Any) -> threading.Thread
    thread = threading.Thread(target=function, args=arguments)
    thread.daemon = True
    thread.start()
    return thread


def _forward_requests(client, session):
    # type: (t.Any, t.Any) -> None
    try:
        for data in iter(lambda: client.recv(CHUNK), b""):
            session.sendall(data)
    except EnvironmentError:
        pass  # a response may still be on its way
    _shut_down(session, socket.SHUT_WR)


def _forward_responses(session, client):
    # type: (t.Any, t.Any) -> None
    """Forward the relay's chunks, until the session ends or continues with something else."""
    try:
        while True:
            (length,) = HEADER.unpack(_receive(session, HEADER.size))
            if length > CHUNK:
                return
            client.sendall(_receive(session, length))
    except (EnvironmentError, EOFError):
        return


def _receive(session, length):
    # type: (t.Any, int) -> bytes
    data = b""
    while len(data) < length:
        received = session.recv(length - len(data))
        if not received:
            raise EOFError()
        data += received
    return data


def _shut_down(connected, how):
    # type: (t.Any, int) -> None
    try:
        connected.shutdown(how)
    except EnvironmentError:
        pass  # the other end is closed


def _relay_program(relay, host, port, timeout):
    # type: (dict[str, t.Any], str, int, float) -> bytes
    """Return the source of relay.py, followed by the call of its serve()."""
    address = relay.get("address") or host
    template = "{0}\nserve({1}, {2:d}, {3}, {4:f})\n"
    return to_bytes(template.format(relay["source"], json.dumps(address), port, relay["is_own"], timeout))


def _relay_error(node, status, ssh_output):
    # type: (str, t.Optional[str], str) -> EnvironmentError
    """Return the error in a relay's status line. Without one, return the last messages of ssh as EHOSTUNREACH."""
    template = "{0}, through SSH to {1}"
    if status:
        number, text = status.split(" ", 1)
        return socket.error(int(number), template.format(text.rstrip("."), node))
    lines = [line for line in ssh_output.splitlines() if line.strip() and not line.startswith("debug")]
    text = "; ".join(lines[-SHOWN_LINES:]) or "no response"
    return SessionError(errno.EHOSTUNREACH, template.format(text.rstrip("."), node))


def _start_relay(channel, program):
    # type: (t.Any, bytes) -> t.Optional[str]
    """Send the relay's source and return its status line, or None if the session fails first."""
    line = b""
    try:
        channel.sendall(to_bytes("{0}\n".format(len(program))) + program)
        while True:
            byte = channel.recv(1)  # whatever follows the status line belongs to the caller
            if not byte:
                return None
            if byte != b"\n":
                line += byte
            elif MARKER in line:
                return to_native(line.partition(MARKER)[2])
            else:  # the output of a login script
                line = b""
    except EnvironmentError:
        return None
