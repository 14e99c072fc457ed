# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Detects a database node and its cluster's members, without changing it."""

from __future__ import annotations

from contextlib import suppress
from functools import partial

from .....module_utils._couchdb.config.own_settings import formats_path
from .....module_utils._errors import FleetError
from .....module_utils._evidence import is_gap
from .....module_utils._product_names import COUCHDB
from ...._node import live_process
from ...._node.changes import open_entry
from ...._node.inventory import members, possible_peers
from ...._node.packages import describe_target
from ...._node.state import api_answer, node_state, record_state
from ...._records import Facts, Finding, Result
from ...._steps.modules import NODE_INFO
from ...cloudant.local import cut_off, erlang_names
from .. import formats
from ..compatibility import start_findings
from ..detection import addresses, hides_name, node_record, recovery_state, summary
from ..scope import PROGRAM, CloudantDb
from . import downgrade
from .maintenance import predict_service


def resolve_address(db: CloudantDb) -> None:
    """Reset the role's facts, and set the node's addresses and its cluster's hosts."""
    host = db.host
    db.reset()
    address = db.api_host or host.variables.get("ansible_host", host.name)
    # Each node resolves its own address for the later tasks of its peers, to which play variables are not visible.
    db.endpoint = {"host": address, "port": db.fleet.outer_port(db.port)}
    # A certificate is issued for the node's name. CouchDB's ini files override this address once they are read.
    db.local_address = {"host": address if db.ssl else "127.0.0.1", "port": db.port, "ssl": db.ssl}
    db.cluster_hosts = members(host.name, host.hostvars, possible_peers([host.name], host.variables, COUCHDB))


def inspect_installation(db: CloudantDb) -> None:
    """Inspect the package, service and state directory, and decide whose vm.args the next task must read."""
    resolve_address(db)
    db.installation = db.host.call(
        NODE_INFO,
        package=db.package,
        program=PROGRAM,
        service=db.service,
        product=COUCHDB,
        state_dir=db.fleet.state_dir,
        wait=db.fleet.swap_timeout,
    )
    live_process.watch(db.fleet, db.installation["node"])
    if hides_name(db.installation["node"], db.flavour):
        db.unnamed_hosts = db.cluster_hosts
    else:
        db.unnamed_hosts = []


def read_vm_args(db: CloudantDb) -> Result:
    """Return the vm.args of the task's delegate, as slurp does. It sets no facts, so its task may have a loop."""
    return db.host.attempt("ansible.builtin.slurp", src=f"{db.server_etc_dir}/vm.args")


def detect(db: CloudantDb) -> None:
    """Query the server, and set the facts that describe the node to the engine."""
    fleet = db.fleet
    info = db.installation["node"]
    maintenance_record = cut_off(open_entry(info, "cloudant_db"), info["state"]["installation"])
    names = _configured_names(db, maintenance_record)
    db.configured_name = names[0] if names else ""
    response = db.query_node()

    member_addresses = addresses(db.cluster_hosts, db.host.hostvars, db.port, names)
    node = node_record(info, response, maintenance_record, db.cluster_hosts, member_addresses, db.flavour)
    db.node = node
    db.candidate = fleet.packages["new"]
    if db.is_couchdb and not node["resume"]:
        db.candidate = describe_target(fleet, node["version"])
    db.unverified = maintenance_record.get("unverified", False)
    fleet.unprotected_conffiles = info["unprotected_conffiles"]
    fleet.recovery = recovery_state(node)
    fleet.node = summary(node, db.candidate, fleet.cluster, fleet.rank)

    # None stands for the package's version. The packages of Cloudant Local have versions of their own.
    installed = None if db.is_couchdb else node["running"]
    state = node_state(node, ["couchdb"], api_answer(node), installed, partial(_misreads, db))
    record_state(fleet, formats.with_lost_passwords(state, db.etc_dir))
    downgrade.select(db)


def _configured_names(db: CloudantDb, maintenance_record: Facts) -> list[str]:
    """Return the members' Erlang names from their vm.args, this node first, or [] if the API reports them."""
    if not db.unnamed_hosts:
        return []
    return erlang_names(db.variables["__cloudant_db_vm_args"]["results"], maintenance_record)


def _misreads(db: CloudantDb, reader: str, writer: str) -> bool:
    """Return whether a version would misread the files that a newer one wrote here, unless that is accepted."""
    if "data-stranded" in db.fleet.accept:
        return False
    if formats.converts_data(reader, writer):
        return True
    if not formats.is_unreadable(reader, writer):
        return False
    # This file makes the newer version write the former formats.
    rollback_ini = db.host.stat(formats_path(db.etc_dir, db.fleet.layout))
    return not rollback_ini["stat"]["exists"]


def predict_restart(db: CloudantDb) -> None:
    """For the playbook status, find what a restart of the same version would change, and what prevents a rollback."""
    if not db.is_couchdb or not db.fleet.state["is_sound"]:
        return
    with suppress(FleetError):  # status must still report the node's health
        db.read_config()
        db.fleet.findings += start_findings(db.config, db.node["running"])
        if last := db.fleet.recovery["last"]:
            obstacles = formats.rollback_findings(db.config["files"], last["source"], last["target"])
            obstacle = obstacles[0]["message"] if obstacles else ""  # there is at most one
            db.node = {**db.node, "rollback_obstacle": obstacle}
        if db.node["server"]:
            db.candidate = {}  # the inventory may name the package of an upgrade
            prediction = predict_service(db, db.node["running"], db.fleet.backup_dir_of(""))
            pending = [finding["message"] for finding in prediction["findings"] if _is_pending_change(finding)]
            db.node = {**db.node, "pending": pending}


def _is_pending_change(finding: Finding) -> bool:
    return finding["severity"] != "warning" and not is_gap(finding)
