# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The trial server: an influxd with the service's user and configuration, isolated from production.

Environment variables take precedence over the configuration file, and so isolate the server whatever that says. Its
files are in a directory of its own, and it listens on free loopback ports. Inputs, continuous queries, tasks and
retention enforcement are off. So are the limits on a query's points and series, and the flushes of the cache.

Before 1.2, the subscriber cannot be turned off, so no point may ever be written to a server that has cloned metadata.
A server that exits is reported with the limit that it has reached, if its log or its signal shows one.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import signal

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host.command import PATH
from ..._host.files import ownership, remove_entry
from ..._host.job import monotonic
from ..._host.procfs import read_text
from ..._runtime.current import runtime
from ..._runtime.host import Limits
from ..conversion.shards import make_owned
from ..server import rehearsal
from ..v2 import settings, translation
from . import resources
from .limit_watch import OUT_OF_MEMORY, LimitWatch

UNLIMITED = {"MAX_SELECT_POINT": "0", "MAX_SELECT_SERIES": "0", "QUERY_TIMEOUT": "0s"}
"""The trial server must serve whatever the live one did. Before 1.0 the section is [cluster]."""

NO_FLUSH = str(1 << 40)
"""The cache stays as it was loaded, so that its size can be compared."""
NEVER_COLD = "1000000h"

# The overrides for 2.x: paths in the server's directory, intervals that must never pass, and other settings
OWN_PATHS = {"bolt-path": "influxd.bolt", "engine-path": "engine", "pid-file": "pid"}
NEVER = (
    "storage-cache-snapshot-write-cold-duration",
    "storage-compact-full-write-cold-duration",
    "storage-retention-check-interval",
    "storage-shard-precreator-check-interval",
)
ISOLATED = {
    "http-bind-address": "127.0.0.1:0",
    "influxql-max-select-point": "0",
    "influxql-max-select-series": "0",
    "log-level": "info",
    "metrics-disabled": "false",
    "nats-port": "-1",
    "no-tasks": "true",
    "reporting-disabled": "true",
    "secret-store": "bolt",
    "sqlite-path": ":memory:",
    "storage-cache-snapshot-memory-size": NO_FLUSH,
    "tracing-type": "none",
}


def environment(unit, home, config):
    # type: (dict[str, str], str, str) -> dict[str, str]
    """Return the unit's variables with the overrides of a trial of 1.x. config: the text of the configuration."""
    environ = dict(unit, PATH=PATH, HOME=home, TMPDIR=home)
    environ.update(rehearsal.isolating_environment(home))
    most_inputs = config.count("[[") + 1  # each input is a table such as [[udp]]
    disabled = ["ADMIN", "SHARD_PRECREATION", "DATA_QUERY_LOG", "HTTP_LOG"] + rehearsal.input_sections(most_inputs)
    for section in disabled:
        environ["INFLUXDB_{0}_ENABLED".format(section)] = "false"
    for section in ("COORDINATOR", "CLUSTER"):
        for key, value in UNLIMITED.items():
            environ["INFLUXDB_{0}_{1}".format(section, key)] = value
    environ["INFLUXDB_DATA_COMPACT_FULL_WRITE_COLD_DURATION"] = NEVER_COLD  # it would copy whole shards
    environ["INFLUXDB_DATA_CACHE_SNAPSHOT_MEMORY_SIZE"] = NO_FLUSH
    environ["INFLUXDB_DATA_CACHE_SNAPSHOT_WRITE_COLD_DURATION"] = NEVER_COLD
    return environ


class Server(rehearsal.Sandbox):
    """A trial server of 1.x. It runs from begin() until stop(), or until the supervisor kills the worker's group.

    home: its directory, which is created empty. dirs: where its data must be before begin().
    memory_limit: the trial's own, in bytes. service_limits: a Limit for each kind, as the service will have them.
    """

    def __init__(self, binary, params, home, memory_limit, service_limits=None):
        # type: (str, dict[str, t.Any], str, int, t.Optional[dict[t.Any, t.Any]]) -> None
        remove_entry(home)
        os.mkdir(home, 0o700)
        super(Server, self).__init__(binary, params["user"], params["service"], home)
        self.dirs = {part: os.path.join(home, part.upper()) for part in ("meta", "data", "wal")}
        self._params = params
        self._memory_limit = memory_limit
        self._has_started = False
        self.watch = LimitWatch(service_limits or {}, memory_limit, self.log)

    def begin(self):
        # type: () -> None
        """Start the process, without waiting for it."""
        with self._launcher.handed_over(self.directory) as home:
            arguments, environ = self._invocation(home)
            limits = Limits(seconds=0, memory=self._memory_limit, rlimits=self.watch.rlimits())
            self.launch(arguments, environ, limits)

    def _invocation(self, home):
        # type: (str) -> tuple[list[str], dict[str, str]]
        """Return the arguments and the environment. home: the server's directory, as it reaches it."""
        config = self.config(self._params["config"])
        environ = environment(self._service_variables(), home, read_text(config))
        return ["-config", self._as_reached(config, home)], environ

    def _service_variables(self):
        # type: () -> dict[str, str]
        """Return the variables that the real start will have."""
        return self.variables(rehearsal.service_environment(self._params))

    def _as_reached(self, path, home):
        # type: (str, str) -> str
        """Return a path as the server must name it: below home, if it is in the server's directory."""
        return path.replace(self.directory, home, 1)

    def stop(self):
        # type: () -> None
        if self.process:
            self.process.kill()
            self.process.wait()

    def await_start(self):
        # type: () -> dict[str, t.Any]
        """Wait until the server is up, and return its url and startup_seconds. Raises FleetError."""
        begun = monotonic()
        timeout = self._params["ready_timeout"]
        if not self.wait(timeout):
            raise FleetError("The trial server did not start: it made no progress for {0} seconds".format(timeout))
        seconds = round(monotonic() - begun, 2)
        self.check_limits()
        self._has_started = True
        scheme, _colon, _rest = self._params["url"].partition(":")  # that of the live server
        return {"url": "{0}://{1}".format(scheme, self.address), "startup_seconds": seconds}

    def ensure_running(self, seconds):
        # type: (float) -> None
        """Raise FleetError if the server has reached a limit, or else Exited if it exits within a time."""
        try:
            super(Server, self).ensure_running(seconds)
        except rehearsal.Exited:
            self.check_limits()
            if OUT_OF_MEMORY.search(read_text(self.log)):
                raise FleetError(resources.over_limit(self._memory_limit), reason="memory")
            if self.process.returncode == -signal.SIGKILL:
                raise FleetError("The trial server was killed, possibly by the kernel's OOM killer", reason="memory")
            raise
        self.check_limits()

    def check_limits(self):
        # type: () -> None
        """Raise LimitReached if the server has reached a limit of the service."""
        self.watch.check_log()
        if not self._has_started:  # later, the trial's own queries add to its use
            self.watch.check_use(self.process.pid)


class Server2(Server):
    """A trial server of 2.x. v1_dirs: where the clone of 1.x goes before a conversion.

    Its SQLite database is in memory, and so has no replications: SQLite would resolve the path of a file through the
    descriptor by which the server reaches its directory.
    """

    is_up = listens = rehearsal.V2_ADDRESS

    def __init__(self, binary, params, home, memory_limit, service_limits=None):
        # type: (str, dict[str, t.Any], str, int, t.Optional[dict[t.Any, t.Any]]) -> None
        super(Server2, self).__init__(binary, params, home, memory_limit, service_limits)
        self.v1_dirs = self.dirs
        engine_dir = os.path.join(home, "engine")
        self.dirs = {
            "data": os.path.join(engine_dir, "data"),
            "wal": os.path.join(engine_dir, "wal"),
            "bolt": os.path.join(home, "influxd.bolt"),
            "sqlite": os.path.join(home, "influxd.sqlite"),
        }
        make_owned(engine_dir, ownership(home))

    def _is_starting(self, timeout):
        # type: (int) -> bool
        scheme, _colon, _rest = self._params["url"].partition(":")
        return self._ping_shows_start(scheme, self._params["certificate"], timeout)

    def _invocation(self, home):
        # type: (str) -> tuple[list[str], dict[str, str]]
        if self._params["conversion"]:
            self.copy(self._params["config"], "config.toml")
            environ = {settings.CONFIG_PATH: os.path.join(home, "config.toml")}
        else:
            service = runtime().service(self._params["service"])
            environ = settings.sandbox_environment(dict(service, pid=self._params["process"]), self)

        for key in NEVER:
            environ[settings.variable(key)] = translation.NEVER
        for key, value in ISOLATED.items():
            environ[settings.variable(key)] = value
        for key, name in OWN_PATHS.items():
            environ[settings.variable(key)] = os.path.join(home, name)
        return [], dict(environ, PATH=PATH, HOME=home, TMPDIR=home)
