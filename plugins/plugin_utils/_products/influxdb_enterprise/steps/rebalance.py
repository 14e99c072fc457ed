# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The settings and steps of the role influxdb_rebalance.

A rebalance locks every member in the run, which includes all data nodes, and then reads the locks of the other members.
An upgrade does the same (_engine/peers.py), so at least one of two runs on a cluster sees the other.
"""

from __future__ import annotations

from datetime import datetime, timezone

from .....module_utils._errors import FleetError
from .....module_utils._host.lock import holder
from ...._ansible import console
from ...._inputs.accept import ids_for, read_entries
from ...._node.fleet import STATE_DIR, Fleet, new_run_id
from ...._node.inventory import read_error
from ...._records import Facts, Result
from ...._records.node import LockResult
from ...._report.formatting import names
from ...._steps.errors import reason
from ...._steps.host import Host
from ...._steps.modules import NODE_LOCK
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
    break_lock = Setting(flag, "fleet_break_lock", False)
    accept_entries = Setting(read_entries, "fleet_accept", [])
    delegate = Setting(text, "influxdb_enterprise_delegate", "localhost")
    validate_certs = Setting(raw, "influxdb_enterprise_validate_certs", True)  # the modules reject an invalid value
    ca_path = Setting(text, "influxdb_enterprise_ca_path", "")
    admin_user = Setting(text, "influxdb_enterprise_admin_user", "")
    admin_password = Setting(text, "influxdb_enterprise_admin_password", "")
    shared_secret = Setting(text, "influxdb_enterprise_shared_secret", "")
    timeout = Setting(int, "influxdb_enterprise_timeout", 30)

    is_ready = Fact(False)  # the node is locked, or could be in check mode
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


def begin(_db: Rebalance) -> Facts:
    """Return the id with which the run locks all of its nodes."""
    return {"id": new_run_id(datetime.now(timezone.utc))}


def lock(db: Rebalance) -> Facts:
    """Lock the node, and return the members outside the run, whose locks the cluster's first host must read."""
    fleet = Fleet(db.host)
    db.reset()
    fleet.lock = {}
    options = {
        "state_dir": fleet.state_dir,
        "run_id": db.variables["__influxdb_rebalance_run"]["id"],
        "path": "influxdb_rebalance",
        "break_lock": db.break_lock,
    }
    # Tested first, because the run that finishes an interrupted change needs the lock that was left with it.
    _require_finished(db.host.name, db.host.dry_run.call(NODE_LOCK, **options))
    if not db.host.check_mode:
        fleet.lock = db.host.call(NODE_LOCK, **options)
    db.is_ready = True
    if db.host.name != db.hosts[0]:
        return {"outside": []}
    return {"outside": _outside_members(db)}


def read_outside_lock(db: Rebalance) -> Facts:
    """Return a test of the lock of the member outside the run to which the task is delegated."""
    member = db.variables["item"]
    run_id = db.variables["__influxdb_rebalance_run"]["id"]
    return db.host.dry_run.attempt(NODE_LOCK, state_dir=member["state_dir"], run_id=run_id, break_lock=db.break_lock)


def _require_finished(name: str, tested: LockResult) -> None:
    """Fail if a test of a node's lock has found that of an interrupted change."""
    new_lock = tested["lock"]
    stale_lock = tested["former"]
    if new_lock and stale_lock and new_lock.get("resumes"):
        raise FleetError(
            f"{name} was left unfinished by {holder(dict(stale_lock))}",
            remedy="repeat that run, or run the playbook dbfleet.upgrade.recover",
        )


def _outside_members(db: Rebalance) -> list[Facts]:
    """Return the name and the state directory of each host of this cluster that is not in the run."""
    hostvars = db.host.hostvars
    in_run = db.variables["ansible_play_hosts_all"]
    # This host's inventory value does not apply to another host, but a play variable does.
    is_from_inventory = "fleet_state_dir" in hostvars[db.host.name]
    default_dir = STATE_DIR if is_from_inventory else Fleet(db.host).state_dir
    members: list[Facts] = []
    for name in db.variables["groups"].get("influxdb_enterprise", ()):
        if name in in_run:
            continue
        if error := read_error(name, hostvars):
            console.show(f"WARNING: The lock of {name} is not checked, because its variables cannot be read: {error}")
        elif text(hostvars[name].get("fleet_cluster")) == db.cluster:
            members.append({"name": name, "state_dir": hostvars[name].get("fleet_state_dir", default_dir)})
    return members


def _require_exclusive_use(db: Rebalance) -> None:
    """Fail unless this run has the locks of its members, and no other run has that of another member."""
    if unlocked := [name for name in db.hosts if not db.host.hostvars[name].get("influxdb_rebalance_is_ready")]:
        raise FleetError(f"The cluster was not rebalanced, because {names(unlocked)} could not be locked")
    for tested in db.variables["__influxdb_rebalance_outside_locks"]["results"]:
        name = tested["item"]["name"]
        if "held_by" in tested:
            raise FleetError(
                f"{name}, a member of the same cluster, is locked by {holder(tested['held_by'])}",
                remedy="wait for that run to end. If you know that it is dead, set fleet_break_lock=true",
            )
        if "lock" in tested:
            _require_finished(name, tested)
        else:
            console.show(f"WARNING: The lock of {name} could not be read: {reason(tested)}")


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
    if db.host.name != db.hosts[0]:
        return
    _require_exclusive_use(db)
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


REBALANCE = Role("influxdb_rebalance", Rebalance, (begin, lock, read_outside_lock, plan, apply, require_disk_space))
