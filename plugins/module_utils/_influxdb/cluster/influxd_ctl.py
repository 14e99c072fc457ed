# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs influxd-ctl.

It accepts credentials only on its command line, where every local user can read them, so operations that need them are refused.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from ..._errors import FleetError
from ..._host.error_output import failure_text
from ..._host.paths import os_path, path_text
from ..._http import connection
from ..storage.backup import execute

try:
    from typing import Any, Callable, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

PROGRAM = {"type": "path", "default": "/usr/bin/influxd-ctl"}
STALL_TIMEOUT = 86400
OPTION = re.compile(r"^\s+-(\w+)", re.MULTILINE)
"""Matches an option in the help of a Go program."""


def arguments(**options):
    # type: (**Any) -> Dict[str, Dict[str, Any]]
    """Return the arguments of AnsibleModule for a module that runs influxd-ctl; options are its own."""
    common = connection.arguments(8091)
    shared = {name: common[name] for name in ("host", "port", "ssl", "validate_certs")}
    shared.update(program=PROGRAM, timeout={"type": "int"})
    return dict(shared, **options)


def command_line(params):
    # type: (Dict[str, Any]) -> List[str]
    """Return the binary with the global options that select a meta node."""
    address = "{0}:{1}".format(connection.address(params["host"]), params["port"])
    secure = ["-bind-tls"] + ([] if params["validate_certs"] else ["-k"]) if params["ssl"] else []
    return [params["program"], "-bind", address] + secure


class InfluxdCtl(object):
    """A backup or restore command. Its options differ by version and are read from its help."""

    def __init__(self, params, run_command, command):
        # type: (Dict[str, Any], Callable[[List[str]], Any], str) -> None
        self._timeout = params["timeout"]
        self._run_command = run_command
        self._program = command_line(params)
        # The exit code does not show whether the command exists.
        result = run_command([params["program"], command, "-h"])
        options = OPTION.findall(result.out + result.err)
        if "db" not in options:
            raise FleetError(
                "{0} has no command {1}: {2}".format(params["program"], command, failure_text(result)),
                "influxd-ctl of InfluxDB Enterprise 1.1 or later",
                "check program; InfluxDB Cluster has no backup command, so export the data with influx_inspect on each data node",
                reason="no-command",
            )
        self.options = ["-strategy", "full"] if "strategy" in options else ["-full"] if "full" in options else []
        if params.get("database"):
            # The vendor's migration guide has -portable, its command reference does not.
            replicas = ["-newrf", str(params["replication"])] if params["replication"] else []
            self.options = (
                (["-portable"] if "portable" in options else []) + ["-db", os_path(params["database"])] + replicas
            )
        self._command = [command] + self.options

    def require_usable(self, meta, path):
        # type: (Any, str) -> None
        """Refuse meta nodes that require authentication or have no leader. path is the argument of run()."""
        try:
            status = meta.status()
        except FleetError as error:
            if error.facts["reason"] != "credentials":
                raise
            by_hand = (
                self._program + ["-auth-type", "basic", "-user", "USER", "-pwd", "PASSWORD"] + self._command + [path]
            )
            raise FleetError(
                "The meta nodes require authentication, and influxd-ctl would show the password to every user of this host",
                "meta nodes with auth-enabled = false in [meta]",
                "to accept that, run it manually (the backup directory must exist): {0}".format(
                    path_text(" ".join(by_hand))
                ),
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
        # type: (str, str, str) -> Any
        """Run the command. The caller must verify its effect."""
        return execute(
            self._program + self._command + [path], self._timeout, self._run_command, expected, remedy, STALL_TIMEOUT
        )
