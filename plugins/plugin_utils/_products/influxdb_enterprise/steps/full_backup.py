# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The full backup of an InfluxDB Enterprise cluster.

Every member saves its configuration and package. The first meta node adds the data of the whole cluster with influxd-ctl,
before any member writes its manifest. Those files have their checksums in the marker of influxdb_cluster_backup.
"""

from __future__ import annotations

from .....module_utils._backup.location import path_of
from .....module_utils._errors import FleetError
from .....module_utils._text import plural
from ...._node.checks import some
from ...._node.gates import require_readable_peers
from ...._node.product import FullBackup
from ...._node.readiness import PROBE_SECONDS
from ...._records.full_backup import BackupContents, BackupProof, BackupServer, CopiedBackup
from ...influxdb.start import start_needs
from ..node import META, is_enterprise, ready
from ..scope import ClusterNode
from .cluster_restore import DUMP
from .stage import influxd_ctl_options


def _data_holder(db: ClusterNode) -> str:
    """Return the host that runs influxd-ctl. The members could disagree on who the leader is."""
    for name in sorted(db.hosts):
        if db.host.hostvars[name].get("influxdb_enterprise_node", {}).get("kind") == META:
            return name
    raise FleetError("The run has no meta node of this cluster", remedy="select all members, with one fleet_cluster")


def contents(db: ClusterNode) -> BackupContents:
    node = db.node
    if not is_enterprise(node):
        raise FleetError(
            "InfluxDB Cluster has no full backup: its influxd-ctl lacks the commands backup and restore",
            remedy="do not set fleet_backup_dir for these hosts. Export the data with influx_inspect on each data node",
        )
    require_readable_peers(db.fleet)
    server: BackupServer = {
        "service": node["service"]["name"],
        "ready": ready(node, "", PROBE_SECONDS),
        "members": sorted(db.inventory),
    }
    if _data_holder(db) == db.host.name:
        server["influxd_ctl"] = influxd_ctl_options(db)
        path = path_of(db.fleet.full_backup_dir, db.host.name, db.fleet.run.id)
        db.host.dry_run.call("influxdb_cluster_backup", dest=f"{path}/{DUMP}", **server["influxd_ctl"])
    needs = start_needs(node)
    tls_files = [needs.get("certificate"), needs.get("key")]
    return {
        "product": "influxdb_enterprise",
        "version": node["version"],
        "data": {},
        "configuration": [node["config_path"]],
        "supporting": [path for path in tls_files if path],
        "server": server,
    }


def add_data(db: ClusterNode, copied: CopiedBackup) -> BackupProof:
    """Write the cluster's data, read it back, and add its size to copied. A trial would need a second licensed cluster."""
    holder = _data_holder(db)
    if holder != db.host.name:
        return {"method": "read", "detail": f"the cluster's data is in the backup of {holder}"}
    dump = db.host.call("influxdb_cluster_backup", dest=f"{copied['path']}/{DUMP}", **influxd_ctl_options(db))
    copied["bytes"] += dump["bytes"]
    detail = f"influxd-ctl wrote {plural(dump['shards'], 'shard')}, which only a cluster can serve"
    if dump["unconfirmed"]:
        detail += f"; check that the shards {some(dump['unconfirmed'])} are empty"
    return {"method": "read", "detail": detail}


FULL_BACKUP = FullBackup(contents, add_data)
