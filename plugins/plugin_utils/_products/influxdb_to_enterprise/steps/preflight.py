# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collects the findings for a migration, a join or its rollback, without changing the server or the cluster."""

from __future__ import annotations

import re

from ...._plan.unknowns import can_inspect
from ...._records import Facts
from ...influxdb.node import config_path
from ...influxdb.scope import InfluxDB
from ...influxdb.steps.restart import compare_edited_config
from ...influxdb_enterprise.rebalancing import meta_nodes
from .. import join_checks
from ..checks import directory_findings, migration_findings
from ..join_config import config_facts
from ..migration import writers
from ..scope import ToEnterprise, login
from . import join, modules
from .rollback import check_rollback


def preflight(db: ToEnterprise) -> None:
    fleet, is_moved = db.fleet, db.fleet.node["moved"]
    if fleet.direction == "upgrade" and not is_moved:
        _check_migration(db)
        db.checks_join = db.joins and not db.join and can_inspect(fleet.findings)
        if db.checks_join:
            compare_edited_config(InfluxDB(db.host))
        if db.join:
            fleet.findings = join_checks.resume_findings(fleet.findings, db.join, db.move, db.replication)
    elif db.join and (fleet.direction == "rollback" or (fleet.direction == "recover" and not is_moved)):
        check_rollback(db)


def _check_migration(db: ToEnterprise) -> None:
    move, dry_run = db.move, db.host.dry_run
    is_serving = db.server["server"] is not None and not db.join
    if move["data_nodes"]:
        db.metadata_check = db.cluster_client.dry_run.attempt("influxdb_metadata", **modules.metadata_options(db))
    users: Facts = {}
    if db.metadata_check.get("without_password") or db.metadata_check.get("namesakes"):
        users = dry_run.attempt(
            "influxdb_cluster_users", **modules.user_options(db)
        )  # if it fails, passwords are needed
    db.copies_users = bool(users.get("created"))
    observed = _observe_services(db) if is_serving else None
    restore = _check_restore(db) if db.influxd_ctl else None
    transfer: Facts = {}
    if move["data_nodes"] and is_serving:
        transfer = dry_run.attempt("influxdb_transfer", **modules.job_options(db), conflicts=db.conflicts)
    down = []
    if db.join:  # an interrupted join may have left its data node stopped
        down.append(db.data_node["address"])
    db.fleet.findings = migration_findings(
        move, db.cluster_info, db.metadata_check, users, down, observed, restore, {**transfer, "joins": db.joins}
    )
    if is_serving:
        db.fleet.findings += directory_findings(db.server)


def _observe_services(db: ToEnterprise) -> Facts:
    query = {"gather": ["service"], "databases": db.move["metadata"]["databases"]}
    user = db.target["username"]
    return {
        "server": db.server_client.attempt("influxdb_info", **db.server_address, **db.server_options, **query),
        "data_nodes": [
            db.cluster_client.attempt("influxdb_info", **one, **db.data_options, **query)
            for one in db.move["data_nodes"]
        ],
        "user": user,
        "shared_login": user if login(db.server_options) == login(db.data_options) else "",
        "joins": db.joins,
    }


def _check_restore(db: ToEnterprise) -> Facts:
    """Select the databases that the cluster lacks, and check whether influxd-ctl can restore them."""
    fleet, sizes = db.fleet, db.move["backup_bytes"]
    missing = [name for name in sizes if name not in db.metadata_check.get("databases", sizes)]
    checked: Facts = {}
    if missing:
        # Cleanup empties the stage directory, and no run uses the backup of another.
        directory, meta_node = f"{fleet.stage_dir}/restore/{fleet.run.id}", meta_nodes(db.cluster_info)[0]
        db.restore = {"databases": missing, "directory": directory, "binary": db.binary, "meta_node": meta_node}
        fleet.node = {**fleet.node, "disk_needed": max(sizes[name] for name in missing)}
        checked = db.host.dry_run.attempt(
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
    return {"databases": missing, "version": fleet.node["version"], "joins": db.joins, "dry_run": checked}


def read_member_config(db: ToEnterprise) -> Facts:
    """Return the environment and the configuration of the data node to which the task is delegated. They hold secrets."""
    service = db.host.hostvars[db.move["data_hosts"][0]].get("influxdb_enterprise_service") or "influxdb"
    options = {"package": "influxdb-data", "program": "influxd", "service": service, "environment_prefix": "INFLUXDB_"}
    node = db.host.attempt("node_info", **options).get("node")
    if not node:
        return {}
    return {"member": {"environment": node["environment"], "file": db.host.slurp(config_path(node))}}


def derive_data_node(db: ToEnterprise) -> None:
    member = {
        "host": next(iter(db.move["data_hosts"]), "outside the inventory"),
        **db.variables["__influxdb_to_enterprise_member"].get("member", {"environment": {}, "file": {}}),
    }
    db.data_node = config_facts(join.server_config(db), db.server, join.config_options(db), member)
    db.fleet.findings += join_checks.input_findings(db.server, db.fleet.packages["new"], db.data_node)
    db.checks_join = can_inspect(db.fleet.findings)


def check_join(db: ToEnterprise) -> None:
    fleet, server, data_node, peers = db.fleet, db.server, db.data_node, join.peer_results(db)
    new, old = fleet.packages["new"], fleet.packages["old"]
    installation = db.host.attempt(
        "node_install_info",
        **{key: new[key] for key in ("name", "arch", "relations", "files")},
        version=new["package_version"],
        binary=db.archive_binary or None,
        replaced=[server["config_path"]],
        directories=server["directories"],
    )
    installed = {"name": server["package"]["name"], "version": server["version"], "binary": fleet.binary}
    displaced = [one for one in installation.get("displaced", ()) if one["name"] != installed["name"]]
    db.replaced_packages = [{**old, **installed}, *displaced]
    host_checks = _check_host(db, peers)
    if "path" not in old:
        old = db.host.dry_run.attempt("node_package", **installed, dest=fleet.stage_dir, sources=["cache", "installed"])
    member = db.cluster_client.call("influxdb_info", **db.move["data_nodes"][0], **db.data_options, gather=["version"])
    addition = db.cluster_client.dry_run.attempt(
        "influxdb_cluster_member", **modules.member_options(db, "present", force=True, accept=[])
    )
    db.watched = modules.watch_server(db, db.watch)

    others = [name for name in db.hosts if name != db.host.name]
    fleet.config = {"diff": data_node["diff"]}
    fleet.findings += [
        *(one for one in data_node["findings"] if not fleet.has_finding(one["id"])),
        *join_checks.host_findings(host_checks, data_node, others, peers),
        *join_checks.port_findings(host_checks, data_node, peers),
        *join_checks.unknown_disk_findings(db.move["data_hosts"], peers),
        *join_checks.package_findings(installation, new, server["package"]["name"], old),
        *join_checks.cluster_findings(db.cluster_info, data_node, member, addition),
        *join_checks.data_findings(db.move, server["server"]["metadata"], db.replication, writers(db.watched)),
    ]


def _check_host(db: ToEnterprise, peers: Facts) -> Facts:
    """Check the directories, the packages, the disk space, and the names and ports of the cluster's nodes."""
    names = (re.sub(r":\d+$", "", one["address"]).strip("[]") for one in (*db.cluster_info["members"], db.data_node))
    packages = []
    if not db.fleet.binary:
        packages = [package["name"] for package in db.replaced_packages]
    addresses = [address for peer in peers.values() for address in peer["addresses"]]
    check = {
        **db.data_node["directories"],
        "files": db.data_node["files"],
        "binary": db.archive_binary,
        "packages": packages,
        "names": list(dict.fromkeys(names)),
        "endpoints": [member["address"] for member in db.cluster_info["members"]],
        "addresses": list(dict.fromkeys(addresses)),
    }
    checks: Facts = db.host.call("influxdb_join_info", state_dir=db.fleet.state_dir, check=check)["checks"]
    return checks
