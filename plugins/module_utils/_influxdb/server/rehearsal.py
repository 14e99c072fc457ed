# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test-starts influxd as its service would, on empty directories and free ports.

A valid configuration can still fail at startup, for example on a missing types.db or an unreadable certificate.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import io
import os
import re
import shutil
import time

from ansible.module_utils.common.text.converters import to_native

from ..._errors import FleetError
from ..._host import execution, files, links
from ..._host.account import has_access
from ..._host.activity import StartProgress
from ..._host.command import PATH
from ..._host.error_output import error_line
from ..._host.job import finish, monotonic
from ..._host.procfs import read_text
from ..._runtime.current import runtime
from ..._runtime.host import Limits
from . import settings

try:
    from typing import Any, Dict, Iterator, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SERVER_ARGUMENTS = {
    "program": {"type": "path", "default": "/usr/bin/influxd"},
    "package": {"type": "path"},
    "config": {"type": "path", "default": "/etc/influxdb/influxdb.conf"},
    "service": {"type": "str", "default": "influxdb"},
    "user": {"type": "str", "default": "influxdb"},
    "environment_files": {"type": "list", "elements": "path", "default": []},
}  # type: Dict[str, Dict[str, Any]]
IS_UP = re.compile("Listening for signals")
"""Logged at level info by 0.9 and later once all services are open."""

HTTP_ADDRESS = re.compile(r"Listening on HTTP.*?127\.0\.0\.1:(\d+)\D")
DEPRECATED = "deprecated config"
"""Logged for a section that has its old name (influxdata/influxdb, cmd/influxd/run/config.go)."""

LISTENERS = ("GRAPHITE", "COLLECTD", "OPENTSDB", "UDP")
MAX_LISTENERS = 20
PAUSE = 0.02


def service_environment(params):
    # type: (Dict[str, Any]) -> Dict[str, str]
    """Return the variables of the service's next start."""
    return runtime().next_variables(params["service"], params["environment_files"])


def input_sections(most):
    # type: (int) -> List[str]
    """Return the names that environment variables use for the input sections, up to a number of each kind."""
    return list(LISTENERS) + ["{0}_{1}".format(name, number) for name in LISTENERS for number in range(most)]


def isolating_environment(directory):
    # type: (str) -> Dict[str, str]
    """Return environment variables that isolate a test server from production's data, ports and peers.

    Port 0 selects a free port. influxd ignores variables for unknown or absent settings.
    """
    found = {"INFLUXDB_{0}_DIR".format(name): os.path.join(directory, name) for name in ("META", "DATA")}
    found["INFLUXDB_DATA_WAL_DIR"] = os.path.join(directory, "WAL")
    found.update(
        INFLUXDB_REPORTING_DISABLED="true", INFLUXDB_LOGGING_LEVEL="info", INFLUXDB_HTTP_UNIX_SOCKET_ENABLED="false"
    )
    for name in ("SUBSCRIBER", "CONTINUOUS_QUERIES", "RETENTION", "MONITOR_STORE", "IFQL"):
        found["INFLUXDB_{0}_ENABLED".format(name)] = "false"
    found["INFLUXDB_HTTP_ACCESS_LOG_PATH"] = os.devnull
    for name in ["HTTP_", "ADMIN_", ""] + [name + "_" for name in input_sections(MAX_LISTENERS)]:
        found["INFLUXDB_{0}BIND_ADDRESS".format(name)] = "127.0.0.1:0"
    return found


def rehearse(params, unit):
    # type: (Dict[str, Any], Dict[str, str]) -> Dict[str, Any]
    """Return the result of influxdb_rehearsal. unit: the service's variables."""
    with unpacked(params["package"], params["program"]) as program, Sandbox(
        program, params["user"], params["service"]
    ) as sandbox:
        config = sandbox.config(params["staged_config"]) if params["staged_config"] else params["config"]
        unit = sandbox.variables(unit)
        begun = monotonic()
        problem = sandbox.denied(params["config"]) or sandbox.start(config, unit, params["timeout"])
        problem = problem or _unusable_address(sandbox, config, unit)
        return {
            "changed": False,
            "starts": not problem,
            "problem": problem,
            "deprecated": "".join(
                [line.strip() for line in read_text(sandbox.log).splitlines() if DEPRECATED in line][:1]
            ),
            "seconds": round(monotonic() - begun, 3),
        }


def _unusable_address(sandbox, config, environ):
    # type: (Sandbox, str, Dict[str, str]) -> str
    """Return why the server could not open the ports and the socket that the test start replaces, or "".

    A running server keeps them although their address or directory is gone.
    """
    printed = sandbox.run([sandbox.command, "config", "-config", config], environ)
    if printed.rc:  # its message can quote a secret
        return "its addresses cannot be checked, because influxd config fails with exit code {0}".format(printed.rc)
    found = settings.parse(to_native(printed.out), "")["settings"]
    for name, host in sorted(settings.ports(found).items()):
        error = runtime().bind_error(host)
        if error:
            return "{0} cannot be opened on {1}: {2}".format(name, host, error)
    path = directory = found.get("[http] bind-socket", "") if found.get("[http] unix-socket-enabled") == "true" else ""
    while os.path.isabs(directory) and not has_access(sandbox, "d", directory) and directory != os.sep:
        directory = os.path.dirname(directory)
    writer = (
        runtime().account(sandbox.command, {}) if runtime().layout.mount_of(directory, "target") else sandbox
    )  # it mounts read-only
    if os.path.isabs(directory) and not has_access(writer, "w", directory):
        return "the socket {0} cannot be created, because the service's user cannot write to {1}".format(
            path, directory
        )
    return ""


@contextlib.contextmanager
def unpacked(package, program):
    # type: (Optional[str], str) -> Iterator[str]
    """Yield the path of a package's binary, or without a package the installed one."""
    if not package:
        yield program
        return
    from ..._packages import staging  # a call without a package does not compile it

    directory = package + ".unpacked"

    def unpack():
        # type: () -> str
        staging.unpack(package, directory, program)
        return directory + program

    try:
        with execution.runnable(runtime().program_of(package, unpack)) as path:
            yield path
    finally:
        shutil.rmtree(directory, ignore_errors=True)


class Exited(FleetError):
    """A test server ended by itself. Its facts have the cause."""


class Sandbox(object):
    """Runs a binary as a user, in a directory of its own. Leaving the context stops the server and removes the directory."""

    is_up, listens = IS_UP, HTTP_ADDRESS

    def __init__(self, program, user, service=None, directory=None):
        # type: (str, str, Optional[str], Optional[str]) -> None
        self._launcher = runtime().launcher(program, user, service)
        self.command = self._launcher.command
        self.successor = self._launcher.successor
        self._owner = self._launcher.account
        self.directory = directory or execution.shared_temporary_directory("dbfleet-rehearsal-")
        self.process = None  # type: Any
        self.address = ""
        self.log = os.path.join(self.directory, "log")
        os.chown(self.directory, self._owner.uid, self._owner.gid)

    def __enter__(self):
        # type: () -> Sandbox
        return self

    def __exit__(self, *_exception):
        # type: (*Any) -> None
        if self.process and self.process.poll() is None:
            self.process.terminate()
            self.process.wait()
        files.remove_entry(self.directory)

    def copy(self, config, name="influxdb.conf"):
        # type: (str, str) -> str
        """Copy a root-owned file so that the user can read it."""
        if self._launcher.sees(config):
            return os.path.realpath(config)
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
        # type: (Dict[str, str]) -> Dict[str, str]
        """Return the variables for 1.x. Those of a running container may come from its image, and so end with it."""
        return dict(self.successor.environ) if self.successor else of_service

    def denied(self, config):
        # type: (str) -> str
        """A staged file gets the owner and mode of the mounted one that it replaces, and another image can have another user."""
        is_denied = runtime().layout.mount_of(config) and not has_access(self, "r", config)
        return "{0}: permission denied for its user, {1}:{2}".format(config, *self._owner) if is_denied else ""

    def run(self, argv, environ=None):
        # type: (List[str], Optional[Dict[str, str]]) -> Any
        return self._launcher.run(self.directory, argv, environ)

    def start(self, config, variables, limit):
        # type: (str, Dict[str, str], int) -> str
        """Start 1.x on empty directories, and return its startup error or ""."""
        environ = dict(variables, PATH=PATH, HOME=self.directory, **isolating_environment(self.directory))
        self.launch(["-config", config], environ, Limits(limit + 10, 0))
        try:
            return "" if self.wait(limit) else "it was not up after {0} seconds".format(limit)
        except Exited as error:
            return str(error.facts["cause"])

    def launch(self, arguments, environ, limits):
        # type: (List[str], Dict[str, str], Limits) -> None
        with links.create(self.log) as output:
            self.process = self._launcher.start(self.directory, [self.command] + arguments, environ, output, limits)

    def wait(self, timeout):
        # type: (int) -> bool
        """Return whether the server comes up before it has made no progress for some seconds, and set the address of its API."""
        progress, deadline = (
            StartProgress(lambda: [self.process.pid], time.time(), timeout, monotonic),
            monotonic() + timeout,
        )
        line = ""
        with io.open(self.log, "rb") as log:
            while not self.is_up.search(line):
                more = to_native(log.readline().decode("utf-8", "replace"))
                line = more if line.endswith("\n") else line + more
                self.address = self.address or "".join("127.0.0.1:" + port for port in self.listens.findall(line))
                if progress.advanced():
                    deadline = monotonic() + timeout
                if monotonic() > deadline:
                    return False
                if not more:
                    self.ensure_running(PAUSE)
        return True

    def ensure_running(self, seconds):
        # type: (float) -> None
        """Raise Exited if the server exits within a time."""
        code = finish(self.process, seconds)
        if code is not None:
            lines = read_text(self.log).splitlines()
            cause = error_line(lines) or "".join(lines[-1:]) or "exit code {0}".format(code)
            raise Exited("The trial server exited with status {0}: {1}".format(code, cause), cause=cause)
