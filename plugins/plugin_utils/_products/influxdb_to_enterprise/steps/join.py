# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Turns the server into a data node of the cluster, and imports its data.

The server's directories are moved aside, and the data node starts empty. Once it is a member, the steps of copy.py
transfer the data from those directories and compare it. They stay for a rollback. The join counts as finished only
after the data node's service has been compared with the server's.
"""

from __future__ import annotations

import posixpath
from typing import Any

from ansible.errors import AnsibleConnectionFailure

from .....module_utils._errors import FleetError
from .....module_utils._host.lock import holder
from ...._node import outage
from ...._node.gates import fail_on
from ...._records import Facts
from ...._records.packages import StagedPackage
from ...._steps.errors import ModuleError
from ...._steps.modules import INFLUXDB_JOIN, NODE_LOCK, NODE_NOTE, NODE_PACKAGE, NODE_SERVICE
from .. import join_facts, migration
from ..join_config import node_config
from ..scope import ToEnterprise, login
from . import modules


def server_config(db: ToEnterprise) -> Any:
    """Return the file as preflight read it. It may hold secrets, so it is no fact."""
    return db.variables["__influxdb_to_enterprise_config"]


def config_options(db: ToEnterprise) -> Facts:
    """Return the settings from which join_config derives the data node's configuration. They hold secrets."""
    return {
        "version": db.move["release"],
        "hostname": db.hostname or db.host.name,
        "license_key": db.license_key,
        "license_path": db.license_path,
        "meta_ssl": db.ssl,
        "shared_secret": db.secret("internal_shared_secret") or db.secret("shared_secret"),
        "config": db.config,
    }


def peer_results(db: ToEnterprise) -> Facts:
    """Return what the hosts reported in the last run of peers.yml."""
    return join_facts.peers(db.variables["__influxdb_to_enterprise_peers"]["results"])


def observe_service(db: ToEnterprise, state: str, is_server: bool, **options: Any) -> None:
    """Record or compare the service of the host, which runs either the server or the data node."""
    if is_server:
        # The record of a join has the server's settings. Before the join, they are the host's current ones.
        http = db.data_node.get("oss_http") or db.server["settings"]["http"]
        credentials = login(db.server_options)
    else:
        http = db.data_node["http"]
        credentials = login(db.data_options)
    result = db.host.attempt(
        NODE_SERVICE,
        state=state,
        product="influxdb_join",
        service=db.server["service"]["name"],
        program=db.binary,
        config=db.server["config_path"],
        url=join_facts.base_url(http),
        certificate=http["certificate"] if http["https"] else None,
        **credentials,
        backup_dir=f"{db.fleet.state_dir}/join",
        accept=db.fleet.accept,
        **options,
    )
    db.fleet.service = result  # also that of a failure
    if result.get("failed"):
        raise ModuleError(result)


def stage_packages(db: ToEnterprise) -> None:
    """Stage the data node's package and the packages that it replaces, and build the plan of influxdb_join."""
    fleet = db.fleet
    new_package = {**fleet.packages["new"], "binary": db.archive_binary}
    staged = [_stage_package(db, package) for package in (new_package, *db.replaced_packages)]
    plan = join_facts.join_plan(db.server, db.data_node, db.move, staged, db.ready_timeout)
    db.plan = {**plan, "id": fleet.plan_node["backup_id"], "config_src": db.staged_config, "binary": db.archive_binary}
    fleet.staged_detail = ", ".join(posixpath.basename(package["path"]) for package in staged)


def _stage_package(db: ToEnterprise, package: Facts) -> StagedPackage:
    return db.host.call(
        NODE_PACKAGE,
        name=package.get("name"),
        version=package.get("version"),
        arch=package.get("arch"),
        sha256=package.get("sha256"),
        dest=db.fleet.stage_dir,
        src=package.get("path"),
        binary=package.get("binary") or None,
        sources=["repository"] if package.get("source") == "repository" else ["cache", "installed"],
    )


def stage_config(db: ToEnterprise) -> None:
    content = node_config(server_config(db), db.server, config_options(db))
    db.host.call(NODE_NOTE, path=db.staged_config, content=content)


def begin_join(db: ToEnterprise) -> None:
    """Enable the rollback. Unless the join is resumed, first require an idle server, and record its service."""
    if not db.join:
        if "clients-writing" not in db.fleet.accept:
            _require_no_writes(db)
        target = {"config": db.staged_config}
        observe_service(db, "recorded", is_server=True, target=target, announced=db.data_node["announced"])
    db.fleet.swap = {"outcome": "failed"}  # enables the rollback
    outage.begin(db.fleet)


def _require_no_writes(db: ToEnterprise) -> None:
    activity = modules.watch_server(db, seconds=1)
    if migration.writers(activity, earlier=db.watched):
        raise FleetError(
            "Clients have written to the server since preflight, so it was not stopped",
            remedy="stop them and run again",
        )


def become_data_node(db: ToEnterprise) -> None:
    """Replace the server with an empty data node."""
    db.host.call(INFLUXDB_JOIN, state="data_node", state_dir=db.fleet.state_dir, plan=db.plan or None)


def locate_directories(db: ToEnterprise) -> None:
    """Read where the server's directories are now."""
    modules.read_join(db)


def add_data_node(db: ToEnterprise) -> None:
    # force only waives unreadable statistics. A node that reports shards is still refused.
    options = modules.member_options(db, "present", force=True, accept=[])
    db.cluster_client.call("influxdb_cluster_member", **options)


def require_idle_peer(db: ToEnterprise) -> None:
    """Fail if another run has locked the host of the cluster to which the task is delegated."""
    fleet = db.fleet
    peer = db.variables["item"]
    options = {"state_dir": peer["state_dir"], "run_id": fleet.run.id, "break_lock": fleet.break_lock}
    try:
        tested = db.host.dry_run.attempt(NODE_LOCK, **options)
    except AnsibleConnectionFailure:  # preflight has warned of a host that cannot be checked
        return
    if "held_by" in tested:
        raise FleetError(
            f"{peer['name']}, a member of the cluster, is locked by {holder(dict(tested['held_by']))}",
            remedy="wait for that run to end, and run again",
        )


def select_data_nodes(db: ToEnterprise) -> None:
    """Update the migration with the server's final metadata, and with all data nodes including the new one."""
    modules.query_cluster(db)
    move = migration.with_metadata(db.move, db.join["metadata"], db.databases)
    data_nodes = modules.endpoints(db)["data_nodes"]
    db.move = join_facts.with_data_nodes(move, data_nodes, db.replication)
    db.fleet.phase_detail = f"{db.data_node['address']} is a data node"


def import_metadata(db: ToEnterprise) -> None:
    """Create the users and the databases, and fail if a user is left out without acceptance."""
    missing = modules.create_users_and_metadata(db)["without_password"]
    if missing and "password-missing" not in db.fleet.accept:
        raise FleetError(f"Users created since preflight were not copied: {', '.join(missing)}", remedy="run again")


def rebalance(db: ToEnterprise) -> None:
    """Copy the shards that are below their replication factor, and note those that remain so."""
    host = db.host
    room = join_facts.free_space(peer_results(db), db.cluster_info, host.hostvars, host.name, db.data_node["address"])
    result = db.cluster_client.call(
        "influxdb_cluster_rebalance",
        **modules.cluster_options(db),
        room=room or None,
        truncate=False,  # it would affect every database of the cluster, so it is left to the rebalance playbook
        compare=False,  # the next phase does
    )
    db.notes = join_facts.rebalance_notes(result)
    db.fleet.phase_detail = db.transfer_summary


def finish_join(db: ToEnterprise) -> None:
    """Create the continuous queries and the write limits, require the same service, and mark the join as verified."""
    fleet = db.fleet
    modules.create_metadata(db, queries=True, limits=True)
    observe_service(db, "compared", is_server=False, restarted=True)
    fail_on(fleet.service["objection"])
    if db.losses:  # with this record, cleanup keeps the server's directories
        db.host.write_json(f"{fleet.backup_dir}/accepted.json", {"differences": db.losses})
    verified = db.host.call(INFLUXDB_JOIN, state="verified", state_dir=fleet.state_dir)
    outage.end(fleet, verified["seconds"])
    fleet.swap = {"outcome": "swapped", "downtime": verified["seconds"], "notes": db.notes}
    fleet.phase_detail = ". ".join([f"The OSS data is kept in {db.source['data_dir']}", *db.notes])
