# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The node records of InfluxDB 0.10 and later."""

from __future__ import annotations

from typing import Any

from ..._records import Facts, Finding
from ..._records.node import Node


class Server(Node, total=False):
    """The keys that standalone servers and cluster nodes share."""

    config_path: str
    settings: Any  # see settings.settings(); None if the configuration is unusable
    running_http: Facts  # until a restart, the API of the running process if it differs from the settings' http
    directories: list[str]  # those that package scripts change
    keeps_unit: bool  # see unit.py
    shards: Facts  # from influxdb_shard_info


class InfluxNode(Server, total=False):
    """The fact influxdb_node, which node.py builds."""

    config_error: str | None
    config_error_parts: Facts | None  # see FleetError.fields()
    server: Any  # the result of influxdb_info; None if the query failed
    api: Facts  # reached, and the reason and message of a failure
    owners: Facts  # of the meta, data and wal directories
    folders_error: str  # why shards and owners are missing
    raft_db: bool  # the file exists
    meta_db: bool
    peers: list[str]  # the members in peers.json, which only 0.10 writes; see membership.py
    installed_over_raft: dict[str, str]  # installed and swap, if a newer version was installed over raft.db
    reverted: list[Facts]  # the settings that a rollback by an earlier release undid
    backup_kind: str
    convert_shards: bool
    # Only during preflight:
    rehearsal: Facts  # the result of influxdb_rehearsal
    tls_files: list[Facts]  # the results of stat for the certificate and the key
    rollback: Facts  # available, and the reason if no rollback package is
    config_findings: list[Finding]


class EnterpriseNode(Server, total=False):
    """The fact influxdb_enterprise_node, which influxdb_enterprise/node.py builds."""

    kind: str  # meta or data
    instance: str  # fleet_instance
    state_dir: str
    combined: bool  # the host has both kinds of node
    runs_both: bool  # both binaries run, although influxd may be an unrelated server
    shares_package: bool  # with the host's other node
    sibling: Facts  # the member of the other kind on this host, or {}
    installed: str  # the full package version
    address: dict[str, Any]  # host and port of the HTTP API
    out: list[Any]  # the load balancers in which an earlier run drained the node
    names: list[str]  # the host's names, in lower case
    member: Facts  # its entry in the result of influxdb_cluster_info, or {}
    members: list[str]
    leads: bool  # it is the leader of the meta nodes
    problems: list[str]  # of the cluster
