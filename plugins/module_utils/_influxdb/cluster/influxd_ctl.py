# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs influxd-ctl.

It accepts credentials only on its command line, where every local user can read them, so operations that need them are
refused.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host.error_output import failure_text
from ..._host.paths import os_path, path_text
from ..._http import connection
from ..storage.backup import execute

PROGRAM = {"type": "path", "default": "/usr/bin/influxd-ctl"}
META_HTTP_PORT = 8091
STALL_TIMEOUT = 86400
"""Seconds without I/O after which a command that has no timeout is ended."""
OPTION = re.compile(r"^\s+-(\w+)", re.MULTILINE)
"""Matches an option in the help of a Go program."""


def arguments(**options):
    # type: (**t.Any) -> dict[str, dict[str, t.Any]]
    """Return the arguments of AnsibleModule for a module that runs influxd-ctl; options are its own."""
    common = connection.arguments(META_HTTP_PORT)
    shared = {name: common[name] for name in ("host", "port", "ssl", "validate_certs")}
    shared.update(program=PROGRAM, timeout={"type": "int"})
    return dict(shared, **options)


def command_line(params):
    # type: (dict[str, t.Any]) -> list[str]
    """Return the binary with the global options that select a meta node."""
    address = "{0}:{1}".format(connection.address(params["host"]), params["port"])
    argv = [params["program"], "-bind", address]
    if params["ssl"]:
        argv.append("-bind-tls")
        if not params["validate_certs"]:
            argv.append("-k")
    return argv


def _select_options(params, supported):
    # type: (dict[str, t.Any], list[str]) -> list[str]
    """Return the options for one database if params names one, else for the whole cluster.

    supported: the names of the options in the command's help.
    """
    if params.get("database"):
        options = []
        # The vendor's migration guide has -portable, its command reference does not.
        if "portable" in supported:
            options.append("-portable")
        options += ["-db", os_path(params["database"])]
        if params["replication"]:
            options += ["-newrf", str(params["replication"])]
        return options
    if "strategy" in supported:
        return ["-strategy", "full"]
    if "full" in supported:
        return ["-full"]
    return []


class InfluxdCtl(object):
    """A backup or restore command. Its options differ by version and are read from its help."""

    def __init__(self, params, run_command, command):
        # type: (dict[str, t.Any], t.Callable[[list[str]], t.Any], str) -> None
        self._timeout = params["timeout"]
        self._run_command = run_command
        self._program = command_line(params)
        # The exit code does not show whether the command exists.
        result = run_command([params["program"], command, "-h"])
        supported = OPTION.findall(result.out + result.err)
        if "db" not in supported:
            raise FleetError(
                "{0} has no command {1}: {2}".format(params["program"], command, failure_text(result)),
                "influxd-ctl of InfluxDB Enterprise 1.1 or later",
                "check program; InfluxDB Cluster has no backup command, so export the data with influx_inspect on each data node",
                reason="no-command",
            )
        self.options = _select_options(params, supported)
        self._command = [command] + self.options

    def require_usable(self, meta, path):
        # type: (t.Any, str) -> None
        """Refuse meta nodes that require authentication or have no leader. path is the argument of run()."""
        try:
            status = meta.status()
        except FleetError as error:
            if error.facts["reason"] != "credentials":
                raise
            login = ["-auth-type", "basic", "-user", "USER", "-pwd", "PASSWORD"]
            manual_command = path_text(" ".join(self._program + login + self._command + [path]))
            raise FleetError(
                "The meta nodes require authentication, and influxd-ctl would show the password to every user of this host",
                "meta nodes with auth-enabled = false in [meta]",
                "to accept that, run it manually (the backup directory must exist): {0}".format(manual_command),
                reason="credentials",
            )
        if not status["leader"]:
            raise FleetError(
                "{0} reports no meta leader".format(meta.url),
                "a leader",
                "start the other meta nodes: more than half of them are needed",
                reason="no-leader",
            )

    def run(self, path, expected, remedy):
        # type: (str, str, str) -> t.Any
        """Run the command. expected and remedy go into its error. The caller must verify its effect."""
        argv = self._program + self._command + [path]
        return execute(argv, self._timeout, self._run_command, expected, remedy, STALL_TIMEOUT)
