# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Sends membership and shard changes to a meta node.

The HTTP calls are known from the source of InfluxDB Cluster only. InfluxDB Enterprise documents influxd-ctl, so it gets that.
Neither response shows that a change was made: callers read the metadata afterwards.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ..._errors import FleetError, problem_of
from ..._host.command import run_command
from ..._release import is_open_cluster
from ..storage.backup import execute
from . import data_nodes, meta
from .influxd_ctl import PROGRAM, command_line

try:
    from typing import Any, Dict, List  # noqa: F401 (read by type comments)

    Found = Dict[str, Any]
except ImportError:  # Python 2.7 on the node has no typing
    pass


def spec(**options):
    # type: (Any) -> Found
    """Return the arguments of AnsibleModule for a module that changes a cluster. options are its own."""
    method = {"type": "str", "choices": ["auto", "http", "influxd-ctl"], "default": "auto"}
    return meta.spec(method=method, program=PROGRAM, **dict(data_nodes.ARGUMENTS, **options))


class AdminMetaNode(meta.MetaNode):
    """A meta node that also takes changes."""

    def add(self, kind, address):
        # type: (str, str) -> None
        self._change(["add-" + kind, address], {"meta": "/join", "data": "/add-data"}[kind], addr=address)

    def remove(self, member, force):
        # type: (Found, bool) -> None
        """Remove a member. force: although it is down. Without force, a meta node can only remove itself."""
        address, raft = member["address"], member["tcp_address"]
        if member["kind"] == "data":
            self._change(
                ["remove-data"] + ["-force"] * force + [address], "/remove-data", addr=address, force=str(force).lower()
            )
        elif force:
            arguments = ["remove-meta", "-force", "-tcpAddr", raft, "-y", address]
            self._change(arguments, "/remove", httpAddr=address, tcpAddr=raft, force="true")
        else:
            self._change(["remove-meta", "-y", address], "/leave")

    def copy_shard(self, shard, source, destination):
        # type: (int, str, str) -> None
        """Copy a shard between data nodes, and return when the copy has ended."""
        try:
            self._change(
                ["copy-shard", source, destination, str(shard)],
                "/copy-shard",
                src=source,
                dest=destination,
                shard=str(shard),
            )
        except FleetError as error:
            if "opening shard previously failed" not in str(error):
                raise
            raise FleetError(
                "The files of shard {0} on {1} are damaged. {2}".format(shard, destination, problem_of(error)),
                remedy="stop that node, move the shard's directories in data and wal aside, start it and run again",
                reason="server",
            )

    def remove_shard(self, shard, source):
        # type: (int, str) -> None
        self._change(["remove-shard", source, str(shard)], "/remove-shard", src=source, shard=str(shard))

    def truncate_shards(self, delay):
        # type: (int) -> None
        """Send new points to new shards after delay seconds."""
        duration = "{0}s".format(delay)
        self._change(["truncate-shards", "-delay", duration], "/truncate-shards", delay=duration)

    def require_changeable(self):
        # type: () -> None
        """Fail if a change needs influxd-ctl and it cannot be used."""
        if self._uses_http():
            return
        if not os.access(self._params["program"], os.X_OK):
            raise FleetError(
                "Changing this cluster needs influxd-ctl, but {0} is not executable on this host".format(
                    self._params["program"]
                ),
                remedy="delegate to a meta node, or set program",
                reason="no-command",
            )
        try:
            meta.MetaNode(dict(self._params, username=None, shared_secret=None)).status()
        except FleetError as error:
            if error.facts["reason"] != "credentials":
                raise
            raise FleetError(
                "The meta nodes require authentication, and influxd-ctl would show the password to every user of this host",
                remedy="run the checks with method http in check mode, then run influxd-ctl yourself",
                reason="credentials",
            )

    def _uses_http(self):
        # type: () -> bool
        if self._params["method"] != "auto":
            return bool(self._params["method"] == "http")
        own = self.status()["version"]
        return any(
            is_open_cluster(version or "") for version in ([own] if own else [one["version"] for one in self.members()])
        )

    def _change(self, arguments, path, **form):
        # type: (List[str], str, str) -> None
        if self._uses_http():
            self._send("POST", path, form)
            return
        environ = {"SSL_CERT_FILE": self._params["ca_path"]} if self._params["ca_path"] else {}
        argv = command_line(self._params) + arguments
        try:
            execute(
                argv,
                self._params["timeout"],
                lambda line: run_command(line, environ),
                "",
                "see the logs of the meta nodes",
            )
        except FleetError as error:
            raise FleetError(str(error), reason="server")
