# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The trial server: an influxd with the service's user and configuration, isolated from production's paths, ports and peers."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re
import signal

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

try:
    from typing import Any, Dict, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

UNLIMITED = {"MAX_SELECT_POINT": "0", "MAX_SELECT_SERIES": "0", "QUERY_TIMEOUT": "0s"}
"""The trial server must serve whatever the live one did. Before 1.0 the section is [cluster]."""

NO_FLUSH = str(1 << 40)
"""The cache stays as it was loaded, so that its size can be compared."""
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
"""The same for 2.x: its settings that are paths, intervals, and others."""


def environment(unit, home, config):
    # type: (Dict[str, str], str, str) -> Dict[str, str]
    """Return the unit's variables with the overrides of a trial. config: the text of the configuration."""
    found = dict(unit, PATH=PATH, HOME=home, TMPDIR=home, **rehearsal.isolating_environment(home))
    disabled = ["ADMIN", "SHARD_PRECREATION", "DATA_QUERY_LOG", "HTTP_LOG"] + rehearsal.input_sections(
        config.count("[[") + 1
    )
    found.update(("INFLUXDB_{0}_ENABLED".format(name), "false") for name in disabled)
    for section in ("COORDINATOR", "CLUSTER"):
        found.update(("INFLUXDB_{0}_{1}".format(section, name), value) for name, value in UNLIMITED.items())
    found["INFLUXDB_DATA_COMPACT_FULL_WRITE_COLD_DURATION"] = "1000000h"  # it would copy whole shards
    found["INFLUXDB_DATA_CACHE_SNAPSHOT_MEMORY_SIZE"] = NO_FLUSH
    found["INFLUXDB_DATA_CACHE_SNAPSHOT_WRITE_COLD_DURATION"] = "1000000h"
    return found


class Server(rehearsal.Sandbox):
    """dirs: where its data must be before begin(). It runs until stop(), or until the supervisor kills the worker's process group.

    limit: the trial's own limit on memory. service_limits: a Limit for each kind, as the service will have them.
    """

    def __init__(self, binary, params, home, limit, service_limits=None):
        # type: (str, Dict[str, Any], str, int, Optional[Dict[Any, Any]]) -> None
        remove_entry(home)
        os.mkdir(home, 0o700)
        super(Server, self).__init__(binary, params["user"], params["service"], home)
        self.dirs = {part: os.path.join(home, part.upper()) for part in ("meta", "data", "wal")}
        self._params = params
        self._limit = limit
        self._has_started = False
        self.watch = LimitWatch(service_limits or {}, limit, self.log)

    def begin(self):
        # type: () -> None
        with self._launcher.handed_over(self.directory) as home:
            arguments, environ = self._invocation(home)
            self.launch(arguments, environ, Limits(0, self._limit, self.watch.rlimits()))

    def _invocation(self, home):
        # type: (str) -> Tuple[List[str], Dict[str, str]]
        """Return the arguments and the environment. home: the server's directory, as it reaches it."""
        config = self.config(self._params["config"])
        environ = environment(self.variables(rehearsal.service_environment(self._params)), home, read_text(config))
        return ["-config", config.replace(self.directory, home, 1)], environ

    def stop(self):
        # type: () -> None
        if self.process:
            self.process.kill()
            self.process.wait()

    def await_start(self):
        # type: () -> Dict[str, Any]
        """Return the url and startup_seconds."""
        begun, timeout = monotonic(), self._params["ready_timeout"]
        if not self.wait(timeout):
            raise FleetError("The trial server did not start: it made no progress for {0} seconds".format(timeout))
        seconds = round(monotonic() - begun, 2)
        self.check_limits()
        self._has_started = True
        scheme = self._params["url"].partition(":")[0]
        return {"url": "{0}://{1}".format(scheme, self.address), "startup_seconds": seconds}

    def ensure_running(self, seconds):
        # type: (float) -> None
        try:
            super(Server, self).ensure_running(seconds)
        except rehearsal.Exited:
            self.check_limits()
            if OUT_OF_MEMORY.search(read_text(self.log)):
                raise FleetError(resources.over_limit(self._limit), reason="memory")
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
    """InfluxDB 2. SQLite resolves the path through the descriptor, so that database is in memory, and has no replications."""

    is_up = listens = re.compile(r"msg=Listening .*transport=https? .*port=(\d+)\D")

    def __init__(self, binary, params, home, limit, service_limits=None):
        # type: (str, Dict[str, Any], str, int, Optional[Dict[Any, Any]]) -> None
        super(Server2, self).__init__(binary, params, home, limit, service_limits)
        self.v1_dirs = self.dirs
        self.dirs = {part: os.path.join(home, "engine", part) for part in ("data", "wal")}
        self.dirs.update((part, os.path.join(home, "influxd." + part)) for part in ("bolt", "sqlite"))
        make_owned(os.path.join(home, "engine"), ownership(home))

    def _invocation(self, home):
        # type: (str) -> Tuple[List[str], Dict[str, str]]
        if self._params["conversion"]:
            self.copy(self._params["config"], "config.toml")
            found = {settings.CONFIG_PATH: os.path.join(home, "config.toml")}
        else:
            service = runtime().service(self._params["service"])
            found = settings.sandbox_environment(dict(service, pid=self._params["process"]), self)
        overrides = dict.fromkeys(NEVER, translation.NEVER)
        overrides.update(ISOLATED)
        overrides.update((key, os.path.join(home, name)) for key, name in OWN_PATHS.items())
        found.update((settings.variable(key), value) for key, value in overrides.items())
        return [], dict(found, PATH=PATH, HOME=home, TMPDIR=home)
