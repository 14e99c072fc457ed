# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describes a migration, after the role influxdb has inspected the server."""

from __future__ import annotations

from .....module_utils._errors import FleetError
from .....module_utils._influxdb.join.record import JOINED
from ...._node.packages import describe_target
from ...._records import Facts, Result
from ...._records.run import Peer
from ...influxdb.scope import InfluxDB
from ...influxdb_enterprise.inventory import hosts_of
from ..join_facts import is_member, join_changes, join_node
from ..migration import describe_migration, is_finished, with_metadata
from ..scope import ToEnterprise
from . import modules


def detect(db: ToEnterprise) -> None:
    """Query the cluster, read how far the migration has got, and set the phases that remain."""
    fleet = db.fleet
    hostvars = db.host.hostvars
    db.reset()
    db.accepted = fleet.accept
    db.hosts = hosts_of(db.variables["groups"].get("influxdb_enterprise", []), hostvars, db.cluster)
    db.target = _connection_settings(hostvars[db.hosts[0]])
    modules.query_cluster(db)
    state_file = db.host.slurp(db.state_file)
    if db.server["state"]["join"] is not None:
        modules.read_join(db)
    db.joins = db.method == "join" or bool(db.join)

    api = _server_api(db)
    options = {"databases": db.databases, "replication": db.replication}
    move = describe_migration(db.server, api, db.cluster_info, db.hosts, hostvars, state_file, options)
    db.move = move
    db.late_points = _count_late_points(db)
    is_moved = is_finished(move, db.databases) and not db.late_points
    fleet.node = {**fleet.node, "package": None, "disk_needed": 0, "target_version": move["release"], "moved": is_moved}
    if db.join or move["stopped"] or is_moved:  # the standalone server is gone on purpose
        fleet.state = {}

    if db.joins:
        fleet.phases = ["upgrade", "copy", "compare", "finish"]
        if move["release"] and not db.join:
            describe_target(fleet, version=move["release"])
        if fleet.direction == "upgrade" and db.join.get("phase") != JOINED:
            fleet.peers = [*fleet.peers, *_cluster_peers(db)]
        fleet.node = join_node(fleet.node, db.join, fleet.packages["new"], db.hosts)
        fleet.recovery = join_changes(fleet.recovery, db.join)
        if db.join:
            db.move = with_metadata(move, db.join["metadata"], db.databases)
    elif move["stopped"]:  # by an interrupted run
        fleet.phases = ["finish"]
        db.move = with_metadata(move, modules.stored_metadata(db), db.databases)
    else:
        fleet.phases = ["copy", "compare", "finish"]


def _count_late_points(db: ToEnterprise) -> int:
    """Return the points that clients have written to a retired server since somebody started it again."""
    is_serving_again = db.move["note"].get("moved") and db.server["server"] and not db.join
    if not is_serving_again or db.fleet.direction != "upgrade":
        return 0
    return int(modules.watch_server(db, seconds=1)["total_points"])


def _cluster_peers(db: ToEnterprise) -> list[Peer]:
    """Return the hosts whose locks keep a join from beginning, such as those of a rebalance.

    Once the server is a data node, a rebalance needs its lock too. The cluster's API shows the health of these hosts.
    """
    return [{"name": name, "required": False} for name in db.hosts if name != db.host.name]


def _connection_settings(variables: Facts) -> Result:
    """Return the connection settings among the variables of a host of the cluster, without the secrets."""
    return {
        "delegate": variables.get("influxdb_enterprise_delegate", "localhost"),
        "validate_certs": variables.get("influxdb_enterprise_validate_certs", True),
        "ca_path": variables.get("influxdb_enterprise_ca_path", ""),
        "username": variables.get("influxdb_enterprise_admin_user", ""),
        "timeout": variables.get("influxdb_enterprise_timeout", 30),
        "method": variables.get("influxdb_rebalance_method", "auto"),
    }


def _server_api(db: ToEnterprise) -> Facts:
    """Return the OSS server's endpoint, or {} if its configuration is unusable."""
    if db.join:  # the host may now have the data node's configuration
        return db.data_node["api"]
    if db.server["settings"]:
        return InfluxDB(db.host).api
    return {}


def verify(db: ToEnterprise) -> None:
    """Require that the cluster runs one version, and that a joined host is a running member.

    This runs when there is nothing to migrate or roll back.
    """
    if not db.move["release"]:
        raise FleetError(db.cluster_info.get("msg", "The cluster members do not run one version"))
    if not db.join:
        return
    address = db.data_node["address"]
    if not is_member(db.cluster_info, address) or not db.server["service"]["active"]:
        raise FleetError(f"The data node {address} is stopped or no longer a member of the cluster")
