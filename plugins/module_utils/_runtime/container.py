# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The runtime of a server in a container of Docker or Podman.

The container is known by its name, so this runtime follows it through a replacement. Its server is the oldest process
of the server's program in its mount namespace. Environment, arguments and account are read from that process.

While the container or its server is gone, the state that staging has saved is used instead. It shows them as they last
ran, and not what the next start will give.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import contextlib
import ctypes
import errno
import functools
import glob
import os
import socket
import time

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._host import procfs
from .._host.binding import Binding
from .._host.command import run_command
from .._host.job import monotonic, wait_until
from .._host.service_info import NO_SERVICE
from .._host.store import native, read_json
from .._product_names import concerns, product_of
from . import successor, view
from .engine import Engine, pid_of
from .host import Host
from .launcher import ENDING, ImageLauncher, script
from .layout import Layout

DEFAULT_CONFIG = "/etc/influxdb/influxdb.conf"
LOOKUP_PAUSE = 0.5
"""The seconds before the engine is queried again about the same processes."""
RESTART_LOOP_SECONDS = 5
"""In a container that was restarted, a server counts as up only once it has run this long."""
ENGINE_FAILED = 125
"""From this exit code on, exec is taken to have failed, and not its command."""
LOG_LINES = 50000
LOG_SECONDS = 20

Descriptions = collections.namedtuple("Descriptions", ["container", "image"])
"""What the engine's inspect prints for a container and for its image."""


def namespace(pid, kind="mnt"):
    # type: (t.Any, str) -> t.Optional[str]
    """Return the id of a process's namespace, or None if the process is gone or cannot be inspected."""
    return procfs.try_inspect(pid, "ns/" + kind, os.readlink)


def pids_named(program):
    # type: (str) -> list[int]
    """Return the processes of a program, on the host and in any container. This is fast enough for polling."""
    return [pid for pid in procfs.pids() if procfs.read_text("/proc/{0}/comm".format(pid)) == program + "\n"]


class Container(Host):
    """Host's methods for one container. selection: that result of node_container."""

    def __init__(self, selection):
        # type: (dict[str, t.Any]) -> None
        super(Container, self).__init__()
        self.selection = selection
        self.name = selection["name"]
        self.engine = Engine(selection["engine"])
        self.layout = Layout.of(selection)
        self._server = None  # type: t.Optional[procfs.Process]
        self._namespace = None  # type: t.Optional[str]
        self._last_candidates = []  # type: list[int]
        self._next_lookup = 0.0

    def inspect(self):
        # type: () -> dict[str, t.Any]
        """Return the container's description, or {} if it does not exist."""
        return self.engine.inspect("container", self.name)

    def saved(self):
        # type: () -> dict[str, t.Any]
        """Return the saved container, image and invocation, or {} if nothing was saved."""
        return read_json(Binding.of(self.selection).saved_path)

    def staged(self):
        # type: () -> list[dict[str, t.Any]]
        """Return the records of the product's staged images."""
        return [read_json(path) for path in self.staged_paths()]

    def staged_paths(self):
        # type: () -> list[str]
        """Return the files of those records. Each is named after its package."""
        product = product_of(self.selection["program"])
        pattern = os.path.join(self.selection["state_dir"], "stage", "*" + ENDING)
        return [path for path in sorted(glob.glob(pattern)) if concerns(os.path.basename(path), product)]

    def described(self):
        # type: () -> Descriptions
        """Return the descriptions of the container and of its image; the saved ones if the container is gone."""
        container = self.inspect()
        if not container:
            saved = self.saved()
            return Descriptions(saved["container"], saved["image"])
        return Descriptions(container, self.engine.inspect("image", container["Image"]))

    def server(self):
        # type: () -> t.Optional[procfs.Process]
        """Return the server's process, or None if it is down. Finding a new process also refreshes the view."""
        if self._server and procfs.alive(self._server):
            return self._server
        self._server = None
        candidates = pids_named(self.selection["program"])
        if self._is_lookup_due(candidates):
            self._look_up_server(candidates)
        if self._server:
            self._refresh_view(self._server)
        return self._server

    def _is_lookup_due(self, candidates):
        # type: (list[int]) -> bool
        """Return whether to query the engine about some processes. It is slow, and callers poll."""
        if not candidates:
            return False
        return candidates != self._last_candidates or monotonic() > self._next_lookup

    def _look_up_server(self, candidates):
        # type: (list[int]) -> None
        """Take the oldest of the candidates that is in the container as the server."""
        described = self.inspect()
        self._namespace = namespace(pid_of(described))
        processes = [procfs.process(pid) for pid in candidates if self._contains(pid)]
        existing = [process for process in processes if process]
        if existing:
            self._server = min(existing, key=lambda process: process.ticks)
            # A server in a restart loop is down, although it has a process at times.
            if described.get("RestartCount") and _exits_soon(self._server):
                self._server = None
        self._last_candidates = candidates
        self._next_lookup = monotonic() + LOOKUP_PAUSE

    def _refresh_view(self, server):
        # type: (procfs.Process) -> None
        try:
            view.refresh(self.layout, server.pid, self.selection["configuration"])
        except EnvironmentError:
            if namespace(server.pid):  # otherwise it has just exited
                raise

    def _contains(self, pid):
        # type: (int) -> bool
        """Return whether a process is in the container, as it was at the last lookup."""
        return bool(self._namespace) and namespace(pid) == self._namespace

    def invocation(self):
        # type: () -> dict[str, t.Any]
        """Return the server's environ, args and account ([uid, gid]); the saved ones if it is down."""
        # Entry points change all three, so the engine's description would be wrong.
        server = self.server()
        if server:
            environ = procfs.try_inspect(server.pid, "environ", procfs.variables)
            if environ:
                args = procfs.command_line(server.pid)
                return {"environ": environ, "args": args, "account": procfs.account_of(server.pid)}
        saved = self.saved()
        if not saved:
            raise FleetError("The server in the container {0} has stopped".format(self.name))
        return dict(saved["invocation"])

    def processes(self, program):
        # type: (str) -> list[dict[str, t.Any]]
        if not self.server():
            return []
        return [process for process in procfs.find(program, contained=True) if self._contains(process["pid"])]

    def _host_path_of(self, pid, path):
        # type: (int, str) -> str
        server = self._server or self.server()
        if server and server.pid == pid:
            return self.layout.host_path(path)
        return path  # a test server has its directory at the host's path

    def service(self, name):
        # type: (str) -> dict[str, t.Any]
        server = self.server()
        invocation = self.invocation()
        uid, gid = invocation["account"]
        service = dict(
            NO_SERVICE,
            name=self.name,
            unit=None,
            manager=self.engine.name,
            exists=True,
            active=bool(server),
            pid=server.pid if server else None,
            user=procfs.user_name(uid),
            group=procfs.group_name(gid),
        )
        service["exec"] = None if server else " ".join(procfs.mask_args(invocation["args"]))
        return service

    def next_variables(self, service, files):
        # type: (str, list[str]) -> dict[str, str]
        return dict(self.invocation()["environ"])

    def config_file(self, detected):
        # type: (str) -> str
        if self.layout.is_mounted(detected) or not self.server():
            return detected
        # A file that is not mounted belongs to the image, and another image can have it elsewhere.
        invocation = self.invocation()
        path = procfs.flag_value(invocation["args"], "config") or invocation["environ"].get("INFLUXDB_CONFIG_PATH")
        if path:
            return str(self.layout.host_path(os.path.join(self.working_directory(), path)))
        default = self.layout.host_path(DEFAULT_CONFIG)
        return default if os.path.exists(default) else os.devnull

    def live_path(self, path):
        # type: (str) -> str
        server = self.server()
        if self.layout.is_mounted(path) or not server:
            return self.layout.resolve(path)
        return view.inside(view.root_of(server.pid), self.layout.server_path(path))  # the view has only a copy

    def output(self, since):
        # type: (float) -> list[str]
        """Return the last lines of the container's log since a time; none if the engine fails to print them."""
        logs = self.engine.command(["logs", "--since", str(int(since)), "--tail", str(LOG_LINES), self.name])
        with_merged_streams = ["sh", "-c", '"$@" 2>&1', "sh"]
        result = run_command(with_merged_streams + ["timeout", str(LOG_SECONDS)] + logs)
        if result.rc:
            return []
        return native(result.out).splitlines()

    @contextlib.contextmanager
    def network(self):
        # type: () -> t.Iterator[None]
        """Move this thread into the server's network namespace. Raises a refused connection if the server is down."""
        # A published port would accept connections before the server does, and the container's address can change.
        server = self.server()
        if not server:
            raise socket.error(errno.ECONNREFUSED, "no server runs in the container " + self.name)
        with network_of(server.pid):
            yield

    def bind_error(self, host):
        # type: (str) -> str
        """Report no error: the next container gets its names and addresses only when it starts."""
        return ""

    def account(self, program, service):
        # type: (str, dict[str, t.Any]) -> t.Any
        return self

    def run(self, argv, environ=None):
        # type: (list[str], t.Optional[dict[str, str]]) -> t.Any
        """Run a command as the server's user: in its container if that is possible, or else in a temporary one."""
        if not self.server():
            return ImageLauncher(self).run("", argv, environ)
        invocation = self.invocation()
        user = "{0}:{1}".format(*invocation["account"])
        shell = ["env", "-i", "PATH=" + invocation["environ"].get("PATH", os.defpath), "sh"]
        text = script([self.layout.server_path(word) for word in argv], environ or {})
        result = self.engine.attempt(["exec", "--interactive", "--user", user, self.name] + shell, data=text)
        if result.rc >= ENGINE_FAILED:  # Podman cannot enter a Quadlet whose cgroups v1 systemd has tidied
            return ImageLauncher(self).run("", argv, environ)
        return result

    def tool(self, directory):
        # type: (str) -> t.Callable[..., t.Any]
        as_root = ImageLauncher(self, {"account": (0, 0)})
        return functools.partial(as_root.run_tool, directory)

    def launcher(self, program, user, service):
        # type: (str, str, t.Optional[str]) -> t.Any
        """Return an ImageLauncher: for a staged image if program is its record, or else for the server's image."""
        if not program.endswith(ENDING):
            return ImageLauncher(self, has_own_files=True)
        record = read_json(program)
        if self.has_fixed_user():
            record["account"] = self.invocation()["account"]
        return ImageLauncher(self, record, successor.of(self, program))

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
        container, image = self.described()
        user = container["Config"].get("User") or ""
        default = image["Config"].get("User") or ""
        return user if user != default else ""

    def has_fixed_user(self):
        # type: () -> bool
        """Return whether the container sets its user as a number. A name can have another number in each image."""
        return self.own_user()[:1].isdigit()

    def program_of(self, package, unpack):
        # type: (str, t.Callable[[], str]) -> str
        """Return the staged image's record itself, which launcher() takes in place of a program."""
        return package

    def packaged_text(self, package, path, unpack):
        # type: (str, str, t.Callable[[str, str], None]) -> str
        staged_image = ImageLauncher(self, read_json(package))
        return str(staged_image.run("", ["cat", path]).out)


def _exits_soon(process):
    # type: (procfs.Process) -> bool
    """Wait until a process is RESTART_LOOP_SECONDS old, and return whether it has exited by then."""
    seconds_left = process.started + RESTART_LOOP_SECONDS - time.time()
    return bool(wait_until(lambda: not procfs.alive(process), seconds_left))


@contextlib.contextmanager
def network_of(pid):
    # type: (int) -> t.Iterator[None]
    """Move this thread into the network namespace of a process."""
    with open("/proc/thread-self/ns/net") as own, open("/proc/{0}/ns/net".format(pid)) as other:
        _enter_namespace(other)
        try:
            yield
        finally:
            _enter_namespace(own)


def _enter_namespace(namespace_file):
    # type: (t.Any) -> None
    libc = ctypes.CDLL(None, use_errno=True)
    if libc.setns(namespace_file.fileno(), 0) != 0:
        code = ctypes.get_errno()
        raise OSError(code, "the container's network cannot be entered: " + os.strerror(code))
