# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Detection, preflight and the health check. Only a recovery changes a cluster."""

from __future__ import annotations

import secrets

from .....module_utils._errors import FleetError
from ...._node.changes import read_note
from ...._node.inventory import name_for
from .. import disk, findings, hosts, state
from ..batch import plan_batch, summary, target_since
from ..scope import Migration
from .replication import remove_exemptions


def detect(db: Migration) -> None:
    fleet, path = db.fleet, db.state_file
    db.reset()
    db.groups = {side: name_for(group, db.variables) for side, group in hosts.GROUPS.items()}
    found = db.host.call(
        "node_info", package="couchdb", program="beam.smp", service="couchdb", files=[path], state_dir=fleet.state_dir
    )
    try:
        stored = state.load(read_note(found["files"][path]))
    except ValueError as error:
        raise FleetError(f"{path} is not valid JSON: {error}") from error
    digest_key = secrets.token_hex(32)  # it ends with this step, so the digests in the facts reveal nothing
    db.old_info = old = db.query("source", stored, db.databases, digest_key=digest_key)
    db.new_info = new = db.query("target", stored, db.databases, list(stored["databases"]), digest_key)
    urls = [hosts.url(db.old), hosts.url(db.new)]
    request = {"patterns": db.databases, "finish": db.finish, "accept": fleet.accept, "urls": urls}
    db.batch = batch = plan_batch(stored, old, new, request)
    db.target_since = target_since(batch)
    node = found["node"]
    fleet.phases = ["copy", "compare", "finish"]
    fleet.unprotected_conffiles = node["unprotected_conffiles"]
    fleet.recovery = {"unfinished": None, "last": None, "locked": node["state"]["lock"] is not None}
    fleet.node = summary(node, batch, old, new, fleet.cluster)


def preflight(db: Migration) -> None:
    if db.fleet.direction != "upgrade":  # a migration has no rollback to check
        return
    hostvars, members = db.host.hostvars, []
    if db.fleet.node["version"] and not db.batch["moved"]:
        old_nodes = hosts.cluster_hosts(db.host.name, hostvars, db.variables["groups"].get(db.groups["old"], []))
        for server, names, prefix in ((db.old, old_nodes, "cloudant_db"), (db.new, db.nodes, hosts.NEW)):
            login = {**hosts.client_options(server), "host": None, "port": None}
            nodes = hosts.nodes(names, hostvars, prefix)
            members.append(db.api_client.attempt("cloudant_cluster_info", **login, nodes=nodes, databases=False))
        if db.batch["pending"]:
            db.data_dirs = {
                name: disk.data_directory(hostvars[name].get("cloudant_new_data_dir", ""), db.new_info)
                for name in db.nodes
            }
    db.fleet.findings = findings.preflight(db.batch, db.old_info, db.new_info, members, db.groups)


def check_disk_space(db: Migration) -> None:
    measured = db.variables["__cloudant_to_new_cluster_disks"]["results"]
    db.fleet.findings += disk.disk_findings(measured, db.batch, db.old_info, db.new_info)


def verify(db: Migration) -> None:
    """Require that the cluster which applications use responds."""
    if db.fleet.direction == "recover":
        remove_exemptions(db, db.new_info.get("exempted", []))
    old, new = (db.query(side, db.batch["state"]) for side in db.pair)
    serving = new if db.batch["moved"] else old
    if "version" not in serving:
        raise FleetError(f"The cluster does not respond: {serving.get('msg', 'it has no hosts')}")
    db.fleet.phase_detail = f"{serving['version']} responds"
