# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The settings and steps of the role influxdb_rebalance."""

from __future__ import annotations

from .....module_utils._errors import FleetError
from ...._inputs.accept import ids_for, read_entries
from ...._records import Facts, Result
from ...._steps.host import Host
from ...._steps.scope import Fact, Role, Scope, Setting, flag, raw, text
from .. import rebalancing
from ..inventory import addresses, hosts_of

MOST_LISTED_SHARDS = 10


class Rebalance(Scope):
    """A node of a cluster that is rebalanced.

    The playbook loads neither the engine nor the role influxdb_enterprise, so their variables need defaults here.
    """

    prefix = "influxdb_rebalance_"

    remove = Setting(flag)
    truncate = Setting(flag)
    wait = Setting(int)
    copies = Setting(int)
    compare = Setting(flag)
    ssl = Setting(flag)
    method = Setting(text)
    cluster = Setting(text, "fleet_cluster", "")
    accept_entries = Setting(read_entries, "fleet_accept", [])
    delegate = Setting(text, "influxdb_enterprise_delegate", "localhost")
    validate_certs = Setting(raw, "influxdb_enterprise_validate_certs", True)  # the modules reject an invalid value
    ca_path = Setting(text, "influxdb_enterprise_ca_path", "")
    admin_user = Setting(text, "influxdb_enterprise_admin_user", "")
    admin_password = Setting(text, "influxdb_enterprise_admin_password", "")
    shared_secret = Setting(text, "influxdb_enterprise_shared_secret", "")
    timeout = Setting(int, "influxdb_enterprise_timeout", 30)

    cluster_info = Fact[Result]({})
    result = Fact[Result]({}, "__influxdb_rebalance_result")
    summary = Fact[list[str]]([])  # empty unless this host runs the rebalance

    @property
    def hosts(self) -> list[str]:
        """The nodes of this host's cluster. The first one runs the rebalance, with its own variables."""
        return hosts_of(self.variables["ansible_play_hosts_all"], self.host.hostvars, self.cluster)

    @property
    def connection(self) -> Facts:
        """The connection options for the meta nodes. A shared secret replaces the password."""
        password = "" if self.shared_secret else self.admin_password
        return {
            "ssl": self.ssl,
            "validate_certs": self.validate_certs,
            "ca_path": self.ca_path or None,
            "username": self.admin_user or None,
            "password": password or None,
            "shared_secret": self.shared_secret or None,
            "timeout": self.timeout,
        }


def _rebalance(db: Rebalance, host: Host) -> None:
    """Run the module and store its result. With a dry-run host, the module only plans."""
    db.result = host.via(db.delegate).call(
        "influxdb_cluster_rebalance",
        meta_nodes=rebalancing.meta_nodes(db.cluster_info),
        **db.connection,
        data_nodes=rebalancing.endpoints(db.cluster_info, db.hosts, host.hostvars),
        data_password=db.admin_password or None,
        method=db.method,
        room=rebalancing.usable_space(db.cluster_info, db.hosts, host.hostvars),
        remove=db.remove,
        compare=db.compare,
        accept=rebalancing.accepted(ids_for(db.accept_entries, db.hosts)),
        truncate=db.truncate,
        copies=db.copies,
        wait=db.wait,
    )


def plan(db: Rebalance) -> None:
    """Plan the rebalance on the cluster's first host, without changing anything."""
    db.reset()
    if db.host.name != db.hosts[0]:
        return
    # The inventory does not distinguish meta nodes from data nodes, so all are queried.
    db.cluster_info = db.host.via(db.delegate).call(
        "influxdb_cluster_info", meta_nodes=addresses(db.hosts, db.host.hostvars), **db.connection, shards=False
    )
    host = db.host if db.host.check_mode else db.host.dry_run  # in check mode, the plan counts as the change
    _rebalance(db, host)
    db.summary = rebalancing.planned(db.result)


def apply(db: Rebalance) -> None:
    _rebalance(db, db.host)
    db.summary = rebalancing.outcome(db.result)


def require_disk_space(db: Rebalance) -> None:
    if shards := db.result["without_room"]:
        listed = ", ".join(str(shard) for shard in shards[:MOST_LISTED_SHARDS])
        raise FleetError(
            f"No data node has disk space for more replicas of these shards: {listed}",
            remedy="add a data node or larger disks, or lower the replication factor",
        )


REBALANCE = Role("influxdb_rebalance", Rebalance, (plan, apply, require_disk_space))
