# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""InfluxDB Enterprise gets its changes through influxd-ctl, InfluxDB Cluster over HTTP."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.cluster.changes import AdminMetaNode
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.cluster.meta import MetaNode

pytest.importorskip("requests")

META = {"kind": "meta", "address": "m:8091", "tcp_address": "m:8089"}
DATA = {"kind": "data", "address": "d:8088", "tcp_address": "d:8088"}


class Server(object):
    def __init__(self, directory):
        self.version, self.auth, self.posts = "1.2.4_c1.2.5", False, []
        self.program, self.log = directory.join("influxd-ctl"), directory.join("log")
        self.program.write('#!/bin/sh\necho "$@" > {0}\n'.format(self.log))
        self.program.chmod(0o755)

    def exchange(self, node, method, path, _form):
        if self.auth and not node._params["username"]:
            return 401, ""
        self.posts += [path] if method == "POST" else []
        member = {"addr": "m:8091", "tcpAddr": "m:8089", "version": self.version}
        return 200, json.dumps({"raftAddr": "m:8089", "leader": "m:8089", "peers": [], "meta": [member], "data": []})

    def node(self):
        params = {
            "host": "m",
            "port": 8091,
            "ssl": False,
            "ca_path": None,
            "timeout": 60,
            "method": "auto",
            "shared_secret": None,
        }
        return AdminMetaNode(dict(params, program=str(self.program), username="admin", password="secret"))


@pytest.fixture
def server(tmpdir, monkeypatch):
    found = Server(tmpdir)

    def exchange(node, *request):
        return found.exchange(node, *request)

    monkeypatch.setattr(MetaNode, "_exchange", exchange)
    return found


@pytest.mark.parametrize(
    "name, arguments, command, path",
    [
        ("add", ("data", "d:8088"), "add-data d:8088", "/add-data"),
        ("add", ("meta", "m:8091"), "add-meta m:8091", "/join"),
        ("remove", (DATA, False), "remove-data d:8088", "/remove-data"),
        ("remove", (DATA, True), "remove-data -force d:8088", "/remove-data"),
        ("remove", (META, False), "remove-meta -y m:8091", "/leave"),
        ("remove", (META, True), "remove-meta -force -tcpAddr m:8089 -y m:8091", "/remove"),
        ("copy_shard", (7, "a:8088", "b:8088"), "copy-shard a:8088 b:8088 7", "/copy-shard"),
        ("remove_shard", (7, "a:8088"), "remove-shard a:8088 7", "/remove-shard"),
        ("truncate_shards", (60,), "truncate-shards -delay 60s", "/truncate-shards"),
    ],
)
def test_each_product_gets_its_interface(server, name, arguments, command, path):
    server.version = "1.8.11-c1.2.0"
    getattr(server.node(), name)(*arguments)
    assert (server.posts, server.log.exists()) == ([path], False)
    server.version = "1.8.10-c1.8.10"
    getattr(server.node(), name)(*arguments)
    assert (server.posts, server.log.read()) == ([path], "-bind m:8091 " + command + "\n")


def test_influxd_ctl_must_exist_and_need_no_password(server):
    server.node().require_changeable()
    server.auth = True
    with pytest.raises(FleetError, match="would show the password"):
        server.node().require_changeable()
    server.program.remove()
    with pytest.raises(FleetError, match="delegate to a meta node"):
        server.node().require_changeable()


@pytest.mark.parametrize(
    "code, output, changed",
    [(124, "", True), (1, 'Post "http://m:8091/add-data": EOF', True), (1, "dial tcp: connection refused", False)],
)
def test_a_command_without_a_response_counts_as_a_change(server, code, output, changed):
    server.program.write("#!/bin/sh\necho '{0}' >&2\nexit {1}\n".format(output, code))
    with pytest.raises(FleetError) as caught:
        server.node().add("data", "d:8088")
    assert caught.value.facts["changed"] is changed
