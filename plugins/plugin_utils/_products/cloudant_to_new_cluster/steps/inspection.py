# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Detection, preflight and the health check. Only a recovery changes a cluster."""

from __future__ import annotations

import secrets
from collections.abc import Sequence

from .....module_utils._errors import FleetError
from .....module_utils._product_names import COUCHDB
from ...._node import live_process
from ...._node.changes import read_note
from ...._node.inventory import name_for
from ...._records import Facts, Result
from ...._steps.modules import NODE_INFO
from .. import disk, findings, hosts, state
from ..batch import plan_batch, summary, target_since
from ..scope import Migration
from .replication import remove_exemptions


def detect(db: Migration) -> None:
    """Read the state file, query both clusters, and plan the batch."""
    fleet = db.fleet
    path = db.state_file
    db.reset()
    db.groups = {side: name_for(group, db.variables) for side, group in hosts.GROUPS.items()}
    info = db.host.call(
        NODE_INFO,
        package="couchdb",
        program="beam.smp",
        service="couchdb",
        product=COUCHDB,
        others=[{"package": "cloudant-dbnode", "program": "beam.smp", "service": "cloudant"}],
        survey=False,
        files=[path],
        state_dir=fleet.state_dir,
    )
    for product in (info["node"], *info.get("others", ())):
        live_process.watch(fleet, product)
    try:
        stored = state.load(read_note(info["files"][path]))
    except ValueError as error:
        raise FleetError(f"{path} is not valid JSON: {error}") from error

    digest_key = secrets.token_hex(32)  # it ends with this step, so the digests in the facts reveal nothing
    old = db.query("source", stored, details=db.databases, digest_key=digest_key)
    db.old_info = old
    new = db.query("target", stored, details=db.databases, migrated=list(stored["databases"]), digest_key=digest_key)
    db.new_info = new

    urls = [hosts.url(db.old), hosts.url(db.new)]
    request: Result = {"patterns": db.databases, "finish": db.finish, "accept": fleet.accept, "urls": urls}
    batch = plan_batch(stored, old, new, request)
    if batch["source_since"] and fleet.direction == "upgrade":
        request["unreplicated"] = _query_unreplicated(db, batch["source_since"])
        batch = plan_batch(stored, old, new, request)
    db.batch = batch
    db.target_since = target_since(batch)

    node = info["node"]
    fleet.phases = ["copy", "compare", "finish"]
    fleet.unprotected_conffiles = node["unprotected_conffiles"]
    fleet.recovery = {"unfinished": None, "last": None, "locked": node["state"]["lock"] is not None}
    fleet.node = summary(node, batch, old, new, fleet.cluster)


def _query_unreplicated(db: Migration, source_since: Facts) -> Result:
    """Return by database what a copy of the changes after these sequences would change in the new cluster."""
    result = db.api_client.call("couchdb_compare", **db.pair, databases=list(source_since), source_since=source_since)
    return {name: found["unreplicated"] for name, found in result["databases"].items()}


def preflight(db: Migration) -> None:
    """Set fleet_findings, and the data directories whose free space the next task measures."""
    if db.fleet.direction != "upgrade":  # a migration has no rollback to check
        return
    members = []
    both_respond = bool(db.fleet.node["version"])  # see batch.summary
    if both_respond and not db.batch["moved"]:
        old_group = db.variables["groups"].get(db.groups["old"], [])
        old_hosts = hosts.cluster_hosts(db.host.name, db.host.hostvars, old_group)
        members.append(_query_members(db, db.old, old_hosts, prefix="cloudant_db"))
        members.append(_query_members(db, db.new, db.nodes, prefix=hosts.NEW))
        if db.batch["pending"]:
            db.data_dirs = {name: _data_directory(db, name) for name in db.nodes}
    db.fleet.findings = findings.preflight(db.batch, db.old_info, db.new_info, members, db.groups)


def _query_members(db: Migration, server: Facts, names: Sequence[str], prefix: str) -> Result:
    """Return cloudant_cluster_info of a cluster's hosts, also if it failed. server has the login."""
    login = {**hosts.client_options(server), "host": None, "port": None}
    nodes = hosts.nodes(names, db.host.hostvars, prefix)
    return db.api_client.attempt("cloudant_cluster_info", **login, nodes=nodes, databases=False)


def _data_directory(db: Migration, name: str) -> str:
    override = db.host.hostvars[name].get("cloudant_new_data_dir", "")
    return disk.data_directory(override, db.new_info)


def check_disk_space(db: Migration) -> None:
    """Add the findings for the free space that the preceding task has measured."""
    measured = db.variables["__cloudant_to_new_cluster_disks"]["results"]
    db.fleet.findings += disk.disk_findings(measured, db.batch, db.old_info, db.new_info)


def verify(db: Migration) -> None:
    """Require that the cluster which applications use responds. A recovery first ends interrupted replications."""
    if db.fleet.direction == "recover":
        remove_exemptions(db, db.new_info.get("exempted", []))
    old = db.query("source", db.batch["state"])
    new = db.query("target", db.batch["state"])
    serving = new if db.batch["moved"] else old
    if "version" not in serving:
        raise FleetError(f"The cluster does not respond: {serving.get('msg', 'it has no hosts')}")
    db.fleet.phase_detail = f"{serving['version']} responds"
