# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The runtime of a server in a container of Docker or Podman."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import ctypes
import errno
import functools
import glob
import os
import socket
import time

from .._errors import FleetError
from .._host import procfs
from .._host.command import run_command
from .._host.job import monotonic, wait_until
from .._host.service_info import NO_SERVICE
from .._host.store import native, read_json
from . import successor, view
from .engine import Engine, pid_of
from .host import Host
from .launcher import ENDING, ImageLauncher, script
from .layout import Layout

try:
    from typing import Any, Callable, Dict, Iterator, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SAVED = "stage/container.json"
"""In the state directory: the container and its server as they last ran. A stopped container may not exist."""
DEFAULT_CONFIG = "/etc/influxdb/influxdb.conf"
LOOKUP_PAUSE = 0.5
LOOP_SECONDS = 5
ENGINE_FAILED = 125
LOG_LINES = 50000


def namespace(pid, kind="mnt"):
    # type: (Any, str) -> Optional[str]
    return procfs.try_inspect(pid, "ns/" + kind, os.readlink)


def named(program):
    # type: (str) -> List[int]
    """Return the processes of a program, in any container. This is fast enough for polling."""
    return [pid for pid in procfs.pids() if procfs.read_text("/proc/{0}/comm".format(pid)) == program + "\n"]


class Container(Host):
    """selection: that result of node_container. The name stays when the container is replaced, and this object follows it."""

    def __init__(self, selection):
        # type: (Dict[str, Any]) -> None
        super(Container, self).__init__()
        self.selection = selection
        self.name = selection["name"]
        self.engine = Engine(selection["engine"])
        self.layout = Layout.of(selection)
        self._server = None  # type: Any
        self._namespace = None  # type: Optional[str]
        self._lookup = ([], 0.0)  # type: Tuple[List[int], float]

    def inspect(self):
        # type: () -> Dict[str, Any]
        return self.engine.inspect("container", self.name)

    def saved(self):
        # type: () -> Dict[str, Any]
        return read_json(os.path.join(self.selection["state_dir"], SAVED))

    def staged(self):
        # type: () -> List[Dict[str, Any]]
        """Return the records of the staged images."""
        return [
            read_json(path)
            for path in sorted(glob.glob(os.path.join(self.selection["state_dir"], "stage", "*" + ENDING)))
        ]

    def described(self):
        # type: () -> Tuple[Dict[str, Any], Dict[str, Any]]
        """Return the descriptions of the container and of its image."""
        found = self.inspect()
        if not found:
            return self.saved()["container"], self.saved()["image"]
        return found, self.engine.inspect("image", found["Image"])

    def server(self):
        # type: () -> Optional[procfs.Process]
        """Return the server's process. The engine is slow, so it is asked when a process of that name has appeared."""
        if self._server and procfs.alive(self._server):
            return self._server
        self._server, candidates = None, named(self.selection["program"])
        if candidates and (candidates != self._lookup[0] or monotonic() > self._lookup[1]):
            described = self.inspect()
            self._namespace = namespace(pid_of(described))
            own = filter(None, [procfs.process(pid) for pid in candidates if self._has(pid)])
            self._server = next(iter(sorted(own, key=lambda one: one.ticks)), None)
            if self._server and described.get("RestartCount") and _exits_soon(self._server):
                self._server = None
            self._lookup = candidates, monotonic() + LOOKUP_PAUSE
        try:
            if self._server:
                view.refresh(self.layout, self._server.pid, self.selection["configuration"])
        except EnvironmentError:
            if namespace(self._server.pid):  # otherwise it has just exited
                raise
        return self._server

    def _has(self, pid):
        # type: (int) -> bool
        return bool(self._namespace) and namespace(pid) == self._namespace

    def invocation(self):
        # type: () -> Dict[str, Any]
        """Return the server's environment, arguments and account. Entry points change all three, so the process is asked."""
        server = self.server()
        environ = server and procfs.try_inspect(server.pid, "environ", procfs.variables)
        if not (server and environ):
            if not self.saved():
                raise FleetError("The server in the container {0} has stopped".format(self.name))
            return dict(self.saved()["invocation"])
        return {"environ": environ, "args": procfs.command_line(server.pid), "account": procfs.account_of(server.pid)}

    def processes(self, program):
        # type: (str) -> List[Dict[str, Any]]
        return [one for one in procfs.find(program, contained=True) if self._has(one["pid"])] if self.server() else []

    def _seen_by(self, pid, path):
        # type: (int, str) -> str
        """A test server has its directory at the host's path."""
        server = self._server or self.server()
        return self.layout.host_path(path) if server and server.pid == pid else path

    def service(self, name):
        # type: (str) -> Dict[str, Any]
        server, invocation = self.server(), self.invocation()
        command = {"exec": None if server else " ".join(procfs.mask_args(invocation["args"]))}
        return dict(
            NO_SERVICE,
            name=self.name,
            unit=None,
            manager=self.engine.name,
            exists=True,
            active=bool(server),
            pid=server and server.pid,
            user=procfs.user_name(invocation["account"][0]),
            group=procfs.group_name(invocation["account"][1]),
            **command
        )

    def next_variables(self, service, files):
        # type: (str, List[str]) -> Dict[str, str]
        return dict(self.invocation()["environ"])

    def config_file(self, detected):
        # type: (str) -> str
        """A file that is not mounted belongs to the image, and another image can have it elsewhere."""
        if self.layout.is_mounted(detected) or not self.server():
            return detected
        invocation = self.invocation()
        named = procfs.flag_value(invocation["args"], "config") or invocation["environ"].get("INFLUXDB_CONFIG_PATH")
        if named:
            return str(self.layout.host_path(os.path.join(self.working_directory(), named)))
        default = self.layout.host_path(DEFAULT_CONFIG)
        return default if os.path.exists(default) else os.devnull

    def output(self, since):
        # type: (float) -> Optional[List[str]]
        options = ["--since", str(int(since)), "--tail", str(LOG_LINES)]
        result = run_command(
            ["sh", "-c", '"$@" 2>&1', "sh", "timeout", "20"] + self.engine.command(["logs"] + options + [self.name])
        )
        return [] if result.rc else native(result.out).splitlines()

    @contextlib.contextmanager
    def network(self):
        # type: () -> Iterator[None]
        """A published port would accept connections before the server does, and the container's address can change."""
        server = self.server()
        if not server:
            raise socket.error(errno.ECONNREFUSED, "no server runs in the container " + self.name)
        with open("/proc/thread-self/ns/net") as own, open("/proc/{0}/ns/net".format(server.pid)) as other:
            _enter(other)
            try:
                yield
            finally:
                _enter(own)

    def bind_error(self, host):
        # type: (str) -> str
        """The next container gets its names and addresses when it starts."""
        return ""

    def account(self, program, service):
        # type: (str, Dict[str, Any]) -> Any
        return self

    def run(self, argv, environ=None):
        # type: (List[str], Optional[Dict[str, str]]) -> Any
        """Run a command beside the server, as its user."""
        if not self.server():
            return ImageLauncher(self).run("", argv, environ)
        invocation = self.invocation()
        shell = [self.name, "env", "-i", "PATH=" + invocation["environ"].get("PATH", os.defpath), "sh"]
        text = script([self.layout.server_path(word) for word in argv], environ or {})
        result = self.engine.attempt(
            ["exec", "--interactive", "--user", "{0}:{1}".format(*invocation["account"])] + shell, data=text
        )
        # Podman cannot enter a Quadlet whose cgroups v1 systemd has tidied.
        return ImageLauncher(self).run("", argv, environ) if result.rc >= ENGINE_FAILED else result

    def tool(self, directory):
        # type: (str) -> Callable[..., Any]
        return functools.partial(ImageLauncher(self, {"account": (0, 0)}).run_tool, directory)

    def launcher(self, program, user, service):
        # type: (str, str, Optional[str]) -> Any
        if not program.endswith(ENDING):
            return ImageLauncher(self)
        image = read_json(program)
        if self.has_fixed_user():
            image["account"] = self.invocation()["account"]
        return ImageLauncher(self, image, successor.of(self, program))

    def working_directory(self):
        # type: () -> str
        """Return the server's working directory, or the root directory if it is down."""
        server = self.server()
        if not server:
            return os.sep
        return str(procfs.try_inspect(server.pid, "cwd", os.readlink) or os.sep)

    def own_user(self):
        # type: () -> str
        """Return the user that the container sets in place of its image's, or ""."""
        user, default = (one["Config"].get("User") or "" for one in self.described())
        return user if user != default else ""

    def has_fixed_user(self):
        # type: () -> bool
        """A name can have another number in each image."""
        return self.own_user()[:1].isdigit()

    def program_of(self, package, unpack):
        # type: (str, Callable[[], str]) -> str
        return package

    def packaged_text(self, package, path, unpack):
        # type: (str, str, Callable[[str, str], None]) -> str
        return str(ImageLauncher(self, read_json(package)).run("", ["cat", path]).out)


def _exits_soon(process):
    # type: (procfs.Process) -> bool
    """A server in a restart loop is down, although it has a process at times."""
    return bool(wait_until(lambda: not procfs.alive(process), process.started + LOOP_SECONDS - time.time()))


def _enter(stream):
    # type: (Any) -> None
    if ctypes.CDLL(None, use_errno=True).setns(stream.fileno(), 0):
        raise OSError(
            ctypes.get_errno(), "the container's network cannot be entered: " + os.strerror(ctypes.get_errno())
        )
