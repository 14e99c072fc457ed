# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test-starts influxd as its service would, on empty directories and free ports.

A valid configuration can still fail at startup, for example on a missing types.db or an unreadable certificate. So the
binary runs with the service's user, configuration and variables. Further variables keep it away from production's
directories, ports and subscribers. The server is then stopped, and its directory removed.

The configured ports and the socket are not opened. Instead, the host must have each address, and the user must be able
to write to the socket's directory. Problems with the real data, or a port that is in use, are not seen.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import io
import os
import re
import time

from ansible.module_utils.common.text.converters import to_native

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host import execution, files, links, scratch
from ..._host.account import has_access
from ..._host.activity import StartProgress
from ..._host.command import PATH
from ..._host.error_output import error_line
from ..._host.job import finish, monotonic
from ..._host.procfs import read_text
from ..._http.ready import STARTING, Probe
from ..._runtime.current import runtime
from ..._runtime.host import Limits
from . import settings

SERVER_ARGUMENTS = {
    "program": {"type": "path", "default": "/usr/bin/influxd"},
    "package": {"type": "path"},
    "config": {"type": "path", "default": "/etc/influxdb/influxdb.conf"},
    "service": {"type": "str", "default": "influxdb"},
    "user": {"type": "str", "default": "influxdb"},
    "environment_files": {"type": "list", "elements": "path", "default": []},
}  # type: dict[str, dict[str, t.Any]]
IS_UP = re.compile("Listening for signals")
"""Logged at level info by 0.9 and later once all services are open."""

HTTP_ADDRESS = re.compile(r"Listening on HTTP.*?127\.0\.0\.1:(\d+)\D")
V2_ADDRESS = re.compile(r"msg=Listening .*transport=https? .*port=(\d+)\D")
DEPRECATED = "deprecated config"
"""Logged for a section that has its old name (influxdata/influxdb, cmd/influxd/run/config.go)."""

LISTENERS = ("GRAPHITE", "COLLECTD", "OPENTSDB", "UDP")
MAX_LISTENERS = 20
"""So many inputs of each kind get a free port."""
PAUSE = 0.02
EXIT_SECONDS = 3
"""The time from closing its port to the exit, for a server whose start fails."""
ORPHAN_MARGIN = 10
"""Seconds after its timeout at which a test server ends, even if this process has been killed."""


def service_environment(params):
    # type: (dict[str, t.Any]) -> dict[str, str]
    """Return the variables of the service's next start."""
    return runtime().next_variables(params["service"], params["environment_files"])


def input_sections(most):
    # type: (int) -> list[str]
    """Return the names that environment variables use for the input sections, up to a number of each kind."""
    sections = list(LISTENERS)
    for kind in LISTENERS:
        sections += ["{0}_{1}".format(kind, number) for number in range(most)]
    return sections


def isolating_environment(directory):
    # type: (str) -> dict[str, str]
    """Return environment variables that isolate a test server from production's data, ports and peers.

    Port 0 selects a free port. influxd ignores variables for unknown or absent settings.
    """
    environ = {
        "INFLUXDB_META_DIR": os.path.join(directory, "META"),
        "INFLUXDB_DATA_DIR": os.path.join(directory, "DATA"),
        "INFLUXDB_DATA_WAL_DIR": os.path.join(directory, "WAL"),
        "INFLUXDB_REPORTING_DISABLED": "true",
        "INFLUXDB_LOGGING_LEVEL": "info",
        "INFLUXDB_HTTP_UNIX_SOCKET_ENABLED": "false",
    }
    for section in ("SUBSCRIBER", "CONTINUOUS_QUERIES", "RETENTION", "MONITOR_STORE", "IFQL"):
        environ["INFLUXDB_{0}_ENABLED".format(section)] = "false"
    environ["INFLUXDB_HTTP_ACCESS_LOG_PATH"] = os.devnull

    prefixes = ["HTTP_", "ADMIN_", ""]  # the top level has an address too
    prefixes += [section + "_" for section in input_sections(MAX_LISTENERS)]
    for prefix in prefixes:
        environ["INFLUXDB_{0}BIND_ADDRESS".format(prefix)] = "127.0.0.1:0"
    return environ


def rehearse(params, unit):
    # type: (dict[str, t.Any], dict[str, str]) -> dict[str, t.Any]
    """Return the result of influxdb_rehearsal. unit: the service's variables."""
    with unpacked(params["package"], params["program"]) as program:
        with Sandbox(program, params["user"], params["service"]) as sandbox:
            return _test_start(sandbox, params, unit)


def _test_start(sandbox, params, service_variables):
    # type: (Sandbox, dict[str, t.Any], dict[str, str]) -> dict[str, t.Any]
    """Run the checks up to the first problem, and return the module's result."""
    config = params["config"]
    if params["staged_config"]:
        config = sandbox.config(params["staged_config"])
    variables = sandbox.variables(service_variables)

    begun = monotonic()
    problem = sandbox.denied(params["config"])
    if not problem:
        problem = sandbox.start(config, variables, params["timeout"])
    if not problem:
        problem = _unusable_address(sandbox, config, variables)
    return {
        "changed": False,
        "starts": not problem,
        "problem": problem,
        "deprecated": _first_deprecation(sandbox.log),
        "seconds": round(monotonic() - begun, 3),
    }


def _first_deprecation(log):
    # type: (str) -> str
    """Return the first line of a log that warns of a deprecated section, or ""."""
    for line in read_text(log).splitlines():
        if DEPRECATED in line:
            return line.strip()
    return ""


def _unusable_address(sandbox, config, environ):
    # type: (Sandbox, str, dict[str, str]) -> str
    """Return why the server could not open the ports and the socket that the test start replaces, or "".

    A running server keeps them although their address or directory is gone.
    """
    printed = sandbox.run([sandbox.command, "config", "-config", config], environ)
    if printed.rc:  # its message can quote a secret
        return "its addresses cannot be checked, because influxd config fails with exit code {0}".format(printed.rc)
    configured = settings.parse(to_native(printed.out), "")["settings"]
    for listener, host in sorted(settings.ports(configured).items()):
        error = runtime().bind_error(host)
        if error:
            return "{0} cannot be opened on {1}: {2}".format(listener, host, error)
    if configured.get("[http] unix-socket-enabled") == "true":
        return _unusable_socket(sandbox, configured.get("[http] bind-socket", ""))
    return ""


def _unusable_socket(sandbox, path):
    # type: (Sandbox, str) -> str
    """Return why the server could not create its Unix socket, or "". A relative path is not checked."""
    if not os.path.isabs(path):
        return ""
    # The server creates missing directories, so the nearest one that exists must be writable.
    directory = path
    while not has_access(sandbox, "d", directory) and directory != os.sep:
        directory = os.path.dirname(directory)

    account = sandbox  # type: t.Any
    if runtime().layout.mount_of(directory, "target"):  # the sandbox has a container's mounts read-only
        account = runtime().account(sandbox.command, {})
    if has_access(account, "w", directory):
        return ""
    return "the socket {0} cannot be created, because the service's user cannot write to {1}".format(path, directory)


@contextlib.contextmanager
def unpacked(package, program):
    # type: (t.Optional[str], str) -> t.Iterator[str]
    """Yield the path of a package's binary, or without a package the installed one."""
    if not package:
        yield program
        return
    from ..._packages import staging  # a call without a package does not compile it

    directory = package + ".unpacked"

    def unpack():
        # type: () -> str
        scratch.fill(directory, lambda: staging.unpack(package, directory, program))
        return directory + program

    with scratch.sharing(), execution.runnable(runtime().program_of(package, unpack)) as path:
        yield path


class Exited(FleetError):
    """A test server ended by itself. Its facts have the cause."""


class Sandbox(object):
    """Runs a binary as a user, in a directory of its own. Leaving the context stops it and removes the directory.

    successor: for a staged container image, how its entry point starts the server. None for a package.
    launcher: replaces the runtime's launcher for the program and the user.
    """

    # The lines of the log that show a complete start, and the port of the API. Subclasses for 2.x have others.
    is_up = IS_UP
    listens = HTTP_ADDRESS

    def __init__(self, program, user, service=None, directory=None, launcher=None):
        # type: (str, str, t.Optional[str], t.Optional[str], t.Any) -> None
        self._launcher = launcher or runtime().launcher(program, user, service)
        self.command = self._launcher.command
        self.successor = self._launcher.successor
        self._owner = self._launcher.account
        self.directory = directory or execution.shared_temporary_directory("dbfleet-rehearsal-")
        self.process = None  # type: t.Any
        self.address = ""
        self.log = os.path.join(self.directory, "log")
        try:
            os.chown(self.directory, self._owner.uid, self._owner.gid)
        except EnvironmentError:
            files.remove_entry(self.directory)
            raise

    def __enter__(self):
        # type: () -> Sandbox
        return self

    def __exit__(self, *_exception):
        # type: (*t.Any) -> None
        if self.process and self.process.poll() is None:
            self.process.terminate()
            self.process.wait()
        files.remove_entry(self.directory)

    def copy(self, config, name="influxdb.conf"):
        # type: (str, str) -> str
        """Return a path at which the user can read a root-owned file: a copy, unless it must be read in its place."""
        if self._launcher.sees(config):
            return os.path.realpath(config)
        if not os.path.exists(config):
            raise FleetError("There is no file {0} on the node".format(config), remedy="check the path")
        path = os.path.join(self.directory, name)
        files.remove_file(path)
        files.replace_file(config, path, self._owner.uid, self._owner.gid, 0o400)
        return path

    def config(self, staged):
        # type: (str) -> str
        """Return the configuration file for 1.x: a copy of the staged one, unless the image brings its own."""
        if self.successor and self.successor.config_file:
            return self.copy(self.successor.config_file)
        return self.copy(staged)

    def variables(self, of_service):
        # type: (dict[str, str]) -> dict[str, str]
        """Return the variables for 1.x: those of the service, unless a staged image has its own."""
        # Those of a running container may come from its image, and so end with it.
        if self.successor:
            return dict(self.successor.environ)
        return of_service

    def denied(self, config):
        # type: (str) -> str
        """Return an error if a container has the configuration file mounted and the user cannot read it, or ""."""
        # A staged file gets the owner and mode of the one that it replaces, and another image can have another user.
        if runtime().layout.mount_of(config) and not has_access(self, "r", config):
            return "{0}: permission denied for its user, {1}:{2}".format(config, self._owner.uid, self._owner.gid)
        return ""

    def run(self, argv, environ=None):
        # type: (list[str], t.Optional[dict[str, str]]) -> t.Any
        """Run a command as the user, and return its result."""
        return self._launcher.run(self.directory, argv, environ)

    def start(self, config, variables, limit):
        # type: (str, dict[str, str], int) -> str
        """Start 1.x on empty directories, and return its startup error or ""."""
        environ = dict(variables, PATH=PATH, HOME=self.directory, **isolating_environment(self.directory))
        self.launch(["-config", config], environ, Limits(seconds=limit + ORPHAN_MARGIN, memory=0))
        try:
            has_started = self.wait(limit)
        except Exited as error:
            return str(error.facts["cause"])
        if not has_started:
            return "it was not up after {0} seconds".format(limit)
        return ""

    def launch(self, arguments, environ, limits):
        # type: (list[str], dict[str, str], Limits) -> None
        """Start the binary with its output in the log, without waiting for it."""
        with links.create(self.log) as output:
            self.process = self._launcher.start(self.directory, [self.command] + arguments, environ, output, limits)

    def wait(self, timeout):
        # type: (int) -> bool
        """Follow the log until the server is up, and set the address of its API. Raises Exited.

        Return False if the server makes no progress for timeout seconds.
        """
        progress = StartProgress(lambda: [self.process.pid], time.time(), timeout, monotonic)
        deadline = monotonic() + timeout
        line = ""
        is_announced = False
        with io.open(self.log, "rb") as log:
            while not is_announced or self._is_starting(timeout):
                if line.endswith("\n"):
                    line = ""
                # The server may be halfway through a line, so that the rest comes with a later read.
                more = to_native(log.readline().decode("utf-8", "replace"))
                line += more
                is_announced = is_announced or bool(self.is_up.search(line))
                if not self.address:
                    self.address = self._address_in(line)
                if progress.advanced():
                    deadline = monotonic() + timeout
                if monotonic() > deadline:
                    return False
                if not more:
                    self.ensure_running(PAUSE)
        return True

    def _is_starting(self, timeout):
        # type: (int) -> bool
        """Return whether a server is not ready although its log has announced it."""
        return False

    def _ping_shows_start(self, scheme, certificate, timeout):
        # type: (str, t.Optional[str], int) -> bool
        """Ask 2.x, which may listen before its shards are open (http/check_handler.go). Raises Exited."""
        ping = Probe("{0}://{1}/ping".format(scheme, self.address), certificate=certificate).request(timeout)
        if ping.error:  # unless the server has exited, the next request reports it
            self.ensure_running(EXIT_SECONDS)
        return bool(ping.status == STARTING)

    def _address_in(self, line):
        # type: (str) -> str
        """Return the address of the API if a line of the log announces it, or else ""."""
        match = self.listens.search(line)
        if not match:
            return ""
        return "127.0.0.1:" + match.group(1)

    def ensure_running(self, seconds):
        # type: (float) -> None
        """Raise Exited if the server exits within a time."""
        code = finish(self.process, seconds)
        if code is None:
            return
        cause = _cause_of_exit(read_text(self.log).splitlines(), code)
        raise Exited("The trial server exited with status {0}: {1}".format(code, cause), cause=cause)


def _cause_of_exit(lines, code):
    # type: (list[str], int) -> str
    """Return the line of a log that has the error, or else its last line, or else the exit code."""
    error = error_line(lines)
    if error:
        return error
    if lines and lines[-1]:
        return lines[-1]
    return "exit code {0}".format(code)
