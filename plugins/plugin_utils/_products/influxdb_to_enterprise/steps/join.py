# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Turns the server into a data node of the cluster, and imports its data."""

from __future__ import annotations

import posixpath
from typing import Any

from .....module_utils._errors import FleetError
from ...._node import outage
from ...._node.gates import fail_on
from ...._records import Facts
from ...._steps.errors import ModuleError
from .. import join_facts, migration
from ..join_config import node_config
from ..scope import ToEnterprise, login
from . import modules


def server_config(db: ToEnterprise) -> Any:
    """Return the file as preflight read it. It may hold secrets, so it is no fact."""
    return db.variables["__influxdb_to_enterprise_config"]


def config_options(db: ToEnterprise) -> Facts:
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
    return join_facts.peers(db.variables["__influxdb_to_enterprise_peers"]["results"])


def observe_service(db: ToEnterprise, state: str, is_server: bool, **options: Any) -> None:
    """Record or compare the service of the host, which runs either the server or the data node."""
    http = (db.data_node.get("oss_http") or db.server["settings"]["http"]) if is_server else db.data_node["http"]
    db.fleet.service = result = db.host.attempt(
        "node_service",
        state=state,
        product="influxdb_join",
        service=db.server["service"]["name"],
        program=db.binary,
        config=db.server["config_path"],
        url=f"{'https' if http['https'] else 'http'}://{http['address']}",
        certificate=http["certificate"] if http["https"] else None,
        **login(db.server_options if is_server else db.data_options),
        backup_dir=f"{db.fleet.state_dir}/join",
        accept=db.fleet.accept,
        **options,
    )
    if result.get("failed"):
        raise ModuleError(result)


def stage_packages(db: ToEnterprise) -> None:
    fleet = db.fleet
    staged = [
        db.host.call(
            "node_package",
            **{key: one.get(key) for key in ("name", "version", "arch", "sha256")},
            dest=fleet.stage_dir,
            src=one.get("path"),
            binary=one.get("binary") or None,
            sources=["cache", "installed"],
        )
        for one in ({**fleet.packages["new"], "binary": db.archive_binary}, *db.replaced_packages)
    ]
    plan = join_facts.join_plan(db.server, db.data_node, db.move, staged, db.ready_timeout)
    db.plan = {**plan, "id": fleet.plan_node["backup_id"], "config_src": db.staged_config, "binary": db.archive_binary}
    fleet.staged_detail = ", ".join(posixpath.basename(one["path"]) for one in staged)


def stage_config(db: ToEnterprise) -> None:
    content = node_config(server_config(db), db.server, config_options(db))
    db.host.call("node_note", path=db.staged_config, content=content)


def begin_join(db: ToEnterprise) -> None:
    if not db.join:
        if "clients-writing" not in db.fleet.accept and migration.writers(modules.watch_server(db, 1), db.watched):
            raise FleetError(
                "Clients have written to the server since preflight, so it was not stopped",
                remedy="stop them and run again",
            )
        baseline = {"target": {"config": db.staged_config}, "announced": db.data_node["announced"]}
        observe_service(db, "recorded", is_server=True, **baseline)
    db.fleet.swap = {"outcome": "failed"}  # enables the rollback
    outage.begin(db.fleet)


def locate_directories(db: ToEnterprise) -> None:
    modules.read_join(db)
    db.endpoints = modules.endpoints(db)


def select_data_nodes(db: ToEnterprise) -> None:
    modules.query_cluster(db)
    saved = migration.with_metadata(db.move, db.join["metadata"], db.databases)
    db.move = join_facts.with_data_nodes(saved, modules.endpoints(db)["data_nodes"], db.replication)
    db.fleet.phase_detail = f"{db.data_node['address']} is a data node"


def import_metadata(db: ToEnterprise) -> None:
    missing = modules.create_users_and_metadata(db)["without_password"]
    if missing and "password-missing" not in db.fleet.accept:
        raise FleetError(f"Users created since preflight were not copied: {', '.join(missing)}", remedy="run again")


def rebalance(db: ToEnterprise) -> None:
    """Truncation would affect every database of the cluster, so it is left to the rebalance playbook. The next phase compares."""
    host = db.host
    free = join_facts.free_space(peer_results(db), db.cluster_info, host.hostvars, host.name, db.data_node["address"])
    result = db.cluster_client.call(
        "influxdb_cluster_rebalance", **modules.cluster_options(db), room=free or None, truncate=False, compare=False
    )
    db.notes = join_facts.rebalance_notes(result)
    db.fleet.phase_detail = db.transfer_summary


def finish_join(db: ToEnterprise) -> None:
    fleet = db.fleet
    modules.create_metadata(db, queries=True, limits=True)
    observe_service(db, "compared", is_server=False, restarted=True)
    fail_on(fleet.service["objection"])
    verified = db.host.call("influxdb_join", state="verified", state_dir=fleet.state_dir)
    outage.end(fleet, verified["seconds"])
    fleet.swap = {"outcome": "swapped", "downtime": verified["seconds"], "notes": db.notes}
    fleet.phase_detail = ". ".join([f"The OSS data is kept in {db.source['data_dir']}", *db.notes])
