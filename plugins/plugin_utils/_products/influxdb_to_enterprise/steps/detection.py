# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describes a migration, after the role influxdb has inspected the server."""

from __future__ import annotations

from .....module_utils._errors import FleetError
from ...influxdb.scope import InfluxDB
from ...influxdb_enterprise.inventory import hosts_of
from ..join_facts import is_member, join_changes, join_node
from ..migration import describe_migration, with_metadata
from ..scope import ToEnterprise
from . import modules


def detect(db: ToEnterprise) -> None:
    fleet, hostvars = db.fleet, db.host.hostvars
    db.reset()
    db.accepted = fleet.accept
    db.hosts = hosts_of(db.variables["groups"].get("influxdb_enterprise", []), hostvars, db.cluster)
    first = hostvars[db.hosts[0]]
    db.target = {
        "delegate": first.get("influxdb_enterprise_delegate", "localhost"),
        "validate_certs": first.get("influxdb_enterprise_validate_certs", True),
        "ca_path": first.get("influxdb_enterprise_ca_path", ""),
        "username": first.get("influxdb_enterprise_admin_user", ""),
        "timeout": first.get("influxdb_enterprise_timeout", 30),
        "method": first.get("influxdb_rebalance_method", "auto"),
    }
    modules.query_cluster(db)
    state = db.host.slurp(db.state_file)
    if db.server["state"]["join"] is not None:
        modules.read_join(db)
    db.joins = db.method == "join" or bool(db.join)

    api = db.data_node["api"] if db.join else InfluxDB(db.host).api if db.server["settings"] else {}
    options = {"databases": db.databases, "replication": db.replication}
    db.move = move = describe_migration(db.server, api, db.cluster_info, db.hosts, hostvars, state, options)
    moved = move["note"].get("moved", False)
    fleet.node = {**fleet.node, "package": None, "disk_needed": 0, "target_version": move["release"], "moved": moved}
    if db.join or move["stopped"] or moved:  # the standalone server is gone on purpose
        fleet.state = {}
    if db.joins:
        fleet.phases = ["upgrade", "copy", "compare", "finish"]
        fleet.node = join_node(fleet.node, db.join, fleet.packages["new"], db.hosts)
        fleet.recovery = join_changes(fleet.recovery, db.join)
        if db.join:
            db.move = with_metadata(move, db.join["metadata"], db.databases)
    elif move["stopped"]:  # by an interrupted run
        fleet.phases = ["finish"]
        db.move = with_metadata(move, modules.stored_metadata(db), db.databases)
    else:
        fleet.phases = ["copy", "compare", "finish"]


def verify(db: ToEnterprise) -> None:
    """Runs when there is nothing to migrate or roll back."""
    if not db.move["release"]:
        raise FleetError(db.cluster_info.get("msg", "The cluster members do not run one version"))
    if db.join and not (is_member(db.cluster_info, db.data_node["address"]) and db.server["service"]["active"]):
        raise FleetError(f"The data node {db.data_node['address']} is stopped or no longer a member of the cluster")
