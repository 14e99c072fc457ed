# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collects the findings for a migration, a join or its rollback, without changing the server or the cluster."""

from __future__ import annotations

import re

from ...._node.packages import find_rollback_package
from ...._node.readiness import PROBE_SECONDS, probe_findings
from ...._plan.unknowns import can_inspect
from ...._records import Facts
from ...._records.packages import InstallInfo
from ...._steps.modules import INFLUXDB_JOIN_INFO, NODE_INFO, NODE_INSTALL_INFO, NODE_START_INFO
from ...influxdb.node import config_path
from ...influxdb.scope import InfluxDB
from ...influxdb.steps.restart import compare_edited_config
from ...influxdb_enterprise.rebalancing import meta_nodes
from .. import join_checks
from ..checks import directory_findings, late_write_findings, left_database_findings, migration_findings
from ..join_config import config_facts
from ..join_facts import probe
from ..migration import left_databases, writers
from ..scope import ToEnterprise, login
from . import join, modules
from .rollback import check_rollback


def preflight(db: ToEnterprise) -> None:
    """Run the checks that apply to the run's direction, and decide whether the tasks that check a join follow."""
    fleet = db.fleet
    is_moved = fleet.node["moved"]
    if fleet.direction == "upgrade" and not is_moved:
        _check_migration(db)
        db.checks_join = db.joins and not db.join and can_inspect(fleet.findings)
        if db.checks_join:
            compare_edited_config(InfluxDB(db.host))
        if db.join:
            fleet.findings = join_checks.resume_findings(fleet.findings, db.join, db.move, db.replication)
        return

    # Only a join can be undone, and a recovery leaves a finished one alone.
    is_undone = fleet.direction == "rollback" or (fleet.direction == "recover" and not is_moved)
    if db.join and is_undone:
        check_rollback(db)


def _check_migration(db: ToEnterprise) -> None:
    """Run the migration's modules in check mode, as far as the server and the cluster respond."""
    move = db.move
    is_serving = db.server["server"] is not None and not db.join
    if move["data_nodes"]:
        options = modules.metadata_options(db, queries=True)
        db.metadata_check = db.cluster_client.dry_run.attempt("influxdb_metadata", **options)

    users: Facts = {}
    if db.metadata_check.get("without_password") or db.metadata_check.get("namesakes"):
        # If the hashes cannot be copied, passwords are needed.
        users = db.host.dry_run.attempt("influxdb_cluster_users", **modules.user_options(db))
    db.copies_users = bool(users.get("created"))

    observed = _observe_services(db) if is_serving else None
    restore = _check_restore(db) if db.influxd_ctl else None
    transfer: Facts = {}
    if move["data_nodes"] and is_serving:
        transfer = db.host.dry_run.attempt("influxdb_transfer", **modules.transfer_options(db))
    may_be_down = []
    if db.join:  # an interrupted join may have left its data node stopped
        may_be_down.append(db.data_node["address"])

    db.fleet.findings = migration_findings(
        move,
        db.cluster_info,
        db.metadata_check,
        users,
        may_be_down,
        observed,
        restore,
        {**transfer, "joins": db.joins},
        finishes=db.finish or db.joins,
    )
    if is_serving:
        db.fleet.findings += directory_findings(db.server)
        db.fleet.findings += late_write_findings(db.late_points)
    if is_serving and db.finish and not db.joins:  # a join has its own check
        db.fleet.findings += left_database_findings(left_databases(move))


def _observe_services(db: ToEnterprise) -> Facts:
    """Query the service of the server and of every data node, for the comparisons of service.py."""
    query = {"gather": ["service", "metadata"], "databases": db.move["metadata"]["databases"]}
    server = db.server_client.attempt("influxdb_info", **db.server_address, **db.server_options, **query)
    data_nodes = []
    for endpoint in db.move["data_nodes"]:
        data_nodes.append(db.cluster_client.attempt("influxdb_info", **endpoint, **db.data_options, **query))
    user = db.target["username"]
    has_same_login = login(db.server_options) == login(db.data_options)
    return {
        "server": server,
        "data_nodes": data_nodes,
        "user": user,
        "shared_login": user if has_same_login else "",
        "joins": db.joins,
    }


def _check_restore(db: ToEnterprise) -> Facts:
    """Select the databases that the cluster lacks, and check whether influxd-ctl can restore them."""
    fleet = db.fleet
    backup_bytes = db.move["backup_bytes"]
    missing = []
    if "databases" in db.metadata_check:  # otherwise that check has failed, and has a finding of its own
        missing = [name for name in backup_bytes if name not in db.metadata_check["databases"]]

    dry_run: Facts = {}
    if missing:
        # Cleanup empties the stage directory, and no run uses the backup of another.
        directory = f"{fleet.stage_dir}/restore/{fleet.run.id}"
        meta_node = meta_nodes(db.cluster_info)[0]
        db.restore = {"databases": missing, "directory": directory, "binary": db.binary, "meta_node": meta_node}
        # Each backup is removed before the next is taken.
        fleet.node = {**fleet.node, "disk_needed": max(backup_bytes[name] for name in missing)}
        dry_run = db.host.dry_run.attempt(
            "influxdb_cluster_restore",
            backup=directory,
            database=missing[0],
            replication=db.move["copies"],
            program=db.influxd_ctl,
            **meta_node,
            ssl=db.ssl,
            validate_certs=db.target["validate_certs"],
            ca_path=db.ca_path or None,
            **login(db.data_options),
        )
    return {"databases": missing, "version": fleet.node["version"], "joins": db.joins, "dry_run": dry_run}


def read_member_config(db: ToEnterprise) -> Facts:
    """Return the environment and the configuration of the data node that the task is delegated to, with secrets."""
    host = db.move["data_hosts"][0]
    service = db.host.hostvars[host].get("influxdb_enterprise_service") or "influxdb"
    result = db.host.attempt(
        NODE_INFO, package="influxdb-data", program="influxd", service=service, environment_prefix="INFLUXDB_"
    )
    node = result.get("node")
    if not node:
        return {}
    return {"member": {"environment": node["environment"], "file": db.host.slurp(config_path(node))}}


def derive_data_node(db: ToEnterprise) -> None:
    """Derive the data node's settings, check them and the package, and decide whether preflight can continue."""
    data_hosts = db.move["data_hosts"]
    host = data_hosts[0] if data_hosts else "outside the inventory"
    unread: Facts = {"environment": {}, "file": {}}
    member_config = db.variables["__influxdb_to_enterprise_member"].get("member", unread)
    member = {"host": host, **member_config}
    db.data_node = config_facts(join.server_config(db), db.server, join.config_options(db), member)
    db.fleet.findings += join_checks.input_findings(db.server, db.fleet.packages["new"], db.data_node)
    db.checks_join = can_inspect(db.fleet.findings)


def check_join(db: ToEnterprise) -> None:
    """Inspect the packages, the host, the cluster and the server's clients, and add the findings of a join."""
    fleet = db.fleet
    server = db.server
    data_node = db.data_node
    peers = join.peer_results(db)
    oss_name = server["package"]["name"]
    installed = {"name": oss_name, "version": server["version"], "binary": fleet.binary}

    installation = _inspect_installation(db)
    displaced = [package for package in installation.get("displaced", ()) if package["name"] != oss_name]
    db.replaced_packages = [{**fleet.packages["old"], **installed}, *displaced]
    host_checks = _check_host(db, peers)
    rollback_package = find_rollback_package(fleet, oss_name, server["version"])

    ready = probe(server["settings"]["http"], "", PROBE_SECONDS)
    start_info = db.host.call(NODE_START_INFO, service=server["service"]["name"], ready=ready)

    endpoint = db.move["data_nodes"][0]
    member_info = db.cluster_client.call("influxdb_info", **endpoint, **db.data_options, gather=["version"])
    add_data_options = modules.member_options(db, "present", force=True, accept=[])
    add_data_check = db.cluster_client.dry_run.attempt("influxdb_cluster_member", **add_data_options)
    db.watched = modules.watch_server(db, db.watch)

    other_hosts = [name for name in db.hosts if name != db.host.name]
    # The comparison with the cluster may already have reported the same change of the service.
    service_findings = [change for change in data_node["findings"] if not fleet.has_finding(change["id"])]
    fleet.config = {"diff": data_node["diff"]}
    fleet.findings += [
        *service_findings,
        *probe_findings(ready, start_info),
        *join_checks.host_findings(host_checks, data_node, other_hosts, peers),
        *join_checks.port_findings(host_checks, data_node, peers),
        *join_checks.unknown_disk_findings(db.move["data_hosts"], peers),
        *join_checks.package_findings(installation, fleet.packages["new"], oss_name, rollback_package),
        *join_checks.cluster_findings(db.cluster_info, data_node, member_info, add_data_check),
        *join_checks.data_findings(db.move, server["server"]["metadata"], db.replication, writers(db.watched)),
    ]


def _inspect_installation(db: ToEnterprise) -> InstallInfo:
    """Return what installing the data node's package would do, or the error."""
    package = db.fleet.packages["new"]
    return db.host.attempt(
        NODE_INSTALL_INFO,
        name=package["name"],
        arch=package["arch"],
        relations=package["relations"],
        files=package["files"],
        version=package["package_version"],
        binary=db.archive_binary or None,
        replaced=[db.server["config_path"]],
        directories=db.server["directories"],
    )


def _check_host(db: ToEnterprise, peers: Facts) -> Facts:
    """Check the directories, the packages, the disk space, and the names and ports of the cluster's nodes."""
    member_addresses = [member["address"] for member in db.cluster_info["members"]]
    names = [_without_port(address) for address in (*member_addresses, db.data_node["address"])]
    packages = []
    if not db.fleet.binary:  # an archive install has no package to remove
        packages = [package["name"] for package in db.replaced_packages]
    resolved_addresses = []
    for peer in peers.values():
        resolved_addresses += peer["addresses"]
    check = {
        **db.data_node["directories"],
        "files": db.data_node["files"],
        "binary": db.archive_binary,
        "packages": packages,
        "names": list(dict.fromkeys(names)),
        "endpoints": member_addresses,
        "addresses": list(dict.fromkeys(resolved_addresses)),
    }
    return db.host.call(INFLUXDB_JOIN_INFO, state_dir=db.fleet.state_dir, check=check)["checks"]


def _without_port(address: str) -> str:
    return re.sub(r":\d+$", "", address).strip("[]")
