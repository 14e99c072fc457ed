# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Sends membership and shard changes to a meta node.

The HTTP calls are known from the source of InfluxDB Cluster only. InfluxDB Enterprise documents influxd-ctl, so it gets
that. Neither response shows that a change was made: callers read the metadata afterwards.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import json
import os
import re

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, problem_of
from ..._host.command import run_command
from ..._release import is_open_cluster
from ..storage.backup import execute
from . import data_nodes, meta
from .influxd_ctl import PROGRAM, command_line

ADD_PATHS = {"meta": "/join", "data": "/add-data"}
ADDED = re.compile(r"^Added \w+ node \d+ at (\S+)", re.MULTILINE)
"""What influxd-ctl prints, also for a node that was a member already."""
LOST_RESPONSE = re.compile(r"Post \S+ .*(EOF|connection reset|[Tt]imeout)")
"""How Go's HTTP client reports it."""


def spec(**options):
    # type: (t.Any) -> dict[str, t.Any]
    """Return the arguments of AnsibleModule for a module that changes a cluster. options are its own."""
    method = {"type": "str", "choices": ["auto", "http", "influxd-ctl"], "default": "auto"}
    return meta.spec(method=method, program=PROGRAM, **dict(data_nodes.ARGUMENTS, **options))


class AdminMetaNode(meta.MetaNode):
    """A meta node that also takes changes."""

    def add(self, kind, address):
        # type: (str, str) -> t.Optional[str]
        """Add a member of the kind "meta" or "data". Return its own address, if the response has that."""
        response = self._change(["add-" + kind, address], ADD_PATHS[kind], addr=address)
        printed = ADDED.search(response)
        if printed:
            return printed.group(1)
        try:
            return json.loads(response)["addr" if kind == "meta" else "tcpAddr"]
        except (ValueError, KeyError, TypeError):
            return None

    def remove(self, member, force):
        # type: (dict[str, t.Any], bool) -> None
        """Remove a member. force: although it is down. Without force, a meta node can only remove itself."""
        address = member["address"]
        if member["kind"] == "data" and force:
            self._change(["remove-data", "-force", address], "/remove-data", addr=address, force="true")
        elif member["kind"] == "data":
            self._change(["remove-data", address], "/remove-data", addr=address, force="false")
        elif force:
            raft_address = member["tcp_address"]
            arguments = ["remove-meta", "-force", "-tcpAddr", raft_address, "-y", address]
            self._change(arguments, "/remove", httpAddr=address, tcpAddr=raft_address, force="true")
        else:
            self._change(["remove-meta", "-y", address], "/leave")

    def copy_shard(self, shard, source, destination):
        # type: (int, str, str) -> None
        """Copy a shard between data nodes, and return when the copy has ended."""
        arguments = ["copy-shard", source, destination, str(shard)]
        try:
            self._change(arguments, "/copy-shard", src=source, dest=destination, shard=str(shard))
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
        program = self._params["program"]
        if not os.access(program, os.X_OK):
            raise FleetError(
                "Changing this cluster needs influxd-ctl, but {0} is not executable on this host".format(program),
                remedy="delegate to a meta node, or set program",
                reason="no-command",
            )
        anonymous = dict(self._params, username=None, shared_secret=None)
        try:
            meta.MetaNode(anonymous).status()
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
        """Return whether changes are sent over HTTP. With the method auto, they are for InfluxDB Cluster."""
        if self._params["method"] != "auto":
            return bool(self._params["method"] == "http")
        own_version = self.status()["version"]
        if own_version:
            return is_open_cluster(own_version)
        return any(is_open_cluster(member["version"] or "") for member in self.members())

    def _change(self, arguments, path, **form):
        # type: (list[str], str, str) -> str
        """Make one change: either POST the form to path, or run influxd-ctl with the arguments. Return the response.

        A request without a response continues on the server, so its error has the fact changed.
        """
        if self._uses_http():
            try:
                return self._send("POST", path, form)
            except FleetError as error:
                error.facts["changed"] = error.facts["reason"] == "unreachable"
                raise

        environ = {}
        if self._params["ca_path"]:
            environ["SSL_CERT_FILE"] = self._params["ca_path"]
        argv = command_line(self._params) + arguments
        remedy = "see the logs of the meta nodes"
        results = []

        def run(command):
            # type: (list[str]) -> t.Any
            results.append(run_command(command, environ))
            return results[-1]

        try:
            return execute(argv, self._params["timeout"], run, "", remedy).out
        except FleetError as error:
            is_cut_off = any(_is_cut_off(result) for result in results)
            raise error.with_facts(reason="server", changed=is_cut_off)


def _is_cut_off(result):
    # type: (t.Any) -> bool
    """Return whether a failed influxd-ctl has got no response. It exits with 1 for every error that it sees itself."""
    return result.rc != 1 or bool(LOST_RESPONSE.search(result.err))


@contextlib.contextmanager
def after_change():
    # type: () -> t.Iterator[None]
    """Let a failure in this context report that the cluster has changed."""
    try:
        yield
    except FleetError as error:
        error.facts["changed"] = True
        raise
