# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs on part of a cluster."""

from __future__ import annotations

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_enterprise import checks, peers

OLD, NEW = "1.8.10-c1.1.2", "1.8.11-c1.2.0"


def member(kind, host, version):
    address, tcp, http = (f"{host}:{port}" for port in ((8091, 8089, 8091) if kind == "meta" else (8088, 8088, 8086)))
    return {
        "kind": kind,
        "address": address,
        "tcp_address": tcp,
        "http_address": http,
        "https": False,
        "version": version,
    }


def partial_run(kind, meta, data, hosts=("a", "b"), change="influxdb_cluster-1.1.2-1.2.0"):
    """The hosts a and b run both nodes. Only one node of a is in the run."""
    versions = {"meta": meta, "data": data}
    cluster = {
        "members": [member(one, host, versions[one]) for one in versions for host in "ab"],
        "meta_nodes": [],
        "leader": "b:8089",
        "problems": [],
    }
    node = {
        "kind": kind,
        "combined": True,
        "names": ["a"],
        "machine": {"hostname": "a"},
        "address": {"host": "a", "port": 8091},
        "settings": {"http": {"https": False}},
        "member": member(kind, "a", versions[kind]),
        "resume": None,
        "installed": versions[kind],
        "version": versions[kind][-5:],
        "state": {"backups": [change], "lock": None},
        "package": {"name": "x"},
        "service": {"name": "x", "exists": True, "active": True, "restart": {"prevented": [], "differs": []}},
    }
    hostvars = {"a": {"influxdb_enterprise_node": node}, "b": {"ansible_host": "192.0.2.2"}}
    return node, cluster, peers.peers(cluster, [node], peers.candidates(hosts, hostvars, ["a"], 8091))


def ids(findings):
    return [one["id"] for one in findings]


def test_peers_are_reached_at_their_inventory_addresses():
    addresses = [tuple(one["address"].values()) for one in partial_run("data", NEW, OLD)[2]]
    assert addresses == [("a", 8091), ("192.0.2.2", 8091), ("192.0.2.2", 8086)]


@pytest.mark.parametrize(("hosts", "expected"), [(["a", "b"], []), (["a"], ["member-missing"])])
def test_the_inventory_must_account_for_every_member(hosts, expected):
    node, cluster, outside = partial_run("data", NEW, OLD, hosts)
    assert ids(checks.preflight(node, "1.2.0", cluster, {"drained": True}, [node, *outside], {})) == expected


@pytest.mark.parametrize(
    ("direction", "kind", "meta", "data", "expected"),
    [
        ("upgrade", "meta", OLD, OLD, []),
        ("upgrade", "data", OLD, OLD, ["verification-deferred", "member-order"]),
        ("upgrade", "data", NEW, OLD, ["verification-deferred"]),
        ("upgrade", "data", NEW, NEW, []),
        ("rollback", "meta", NEW, NEW, ["member-order"]),
        ("rollback", "meta", NEW, OLD, []),
        ("rollback", "data", NEW, NEW, ["verification-deferred"]),
    ],
)
def test_the_order_holds_across_runs(direction, kind, meta, data, expected):
    assert ids(peers.peer_findings(*partial_run(kind, meta, data), "1.2.0", direction, "metadata")) == expected


def test_a_full_backup_needs_the_leader():
    assert ids(peers.peer_findings(*partial_run("meta", OLD, OLD), "1.2.0", "upgrade", "full")) == ["backup-refused"]


def test_a_joint_rollback_needs_every_node():
    run = partial_run("data", "1.2.4-c1.2.5", "1.2.4-c1.2.5", change="influxdb_enterprise_1_2-1.1.5-1.2.5")
    assert ids(peers.peer_findings(*run, "", "rollback", "metadata")) == ["member-missing"]


def test_a_second_server_accounts_for_a_peer_only_if_it_is_a_member():
    node, cluster, _peers = partial_run("meta", OLD, OLD)
    node.update(combined=False, runs_both=True)
    hosts = peers.candidates(["a"], {"a": {"influxdb_enterprise_node": node}}, ["a"], 8091)
    for host, count in (("a", 1), ("b", 0)):
        members = [node["member"], member("data", host, OLD)]
        assert len(peers.peers({**cluster, "members": members}, [node], hosts)) == count
