# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Removes a joined host from the cluster, and restores its OSS server."""

from __future__ import annotations

from .....module_utils._errors import FleetError
from .....module_utils._influxdb.join.record import JOINED
from .....module_utils._verdict import ACCEPT_PARTIAL, objection
from ...._node import outage
from ...._records import Facts, Result
from ...._steps.errors import ModuleError
from ...._steps.host import Host
from ..join_checks import rollback_findings
from ..join_facts import is_member
from ..scope import ToEnterprise, login
from . import modules
from .join import observe_service

UNREAD = (
    "The data node could not be read, so it left the cluster without a comparison of its replicas. Any writes that only it received"
    " are in its directories, which are kept as PATH.dbfleet-newer-N."
)


def _carry_back_config(db: ToEnterprise, host: Host, users: list[Facts] | None = None) -> Result:
    """Read the progress of the join, and derive the server's configuration from the data node's."""
    options = {"state_dir": db.fleet.state_dir, "environment": db.server["environment"], "username": db.server_user}
    result = host.call("influxdb_join_rollback", **options, users=users)
    db.set_join(result["join"])
    return result


def check_rollback(db: ToEnterprise) -> None:
    """The rollback of an unfinished join returns to the service that clients knew, so it needs no acceptance."""
    fleet, is_finished = db.fleet, db.fleet.node["moved"]
    nodes = db.move["data_nodes"] if is_finished else ()
    responses = (db.cluster_client.attempt("influxdb_info", **one, **db.data_options) for one in nodes)
    users = next((one["metadata"]["users"] for one in responses if "metadata" in one), None)
    carried = _carry_back_config(db, db.host.dry_run, users)
    fleet.config = {"diff": carried["config_diff"]}
    fleet.findings = rollback_findings(db.join, db.cluster_info) + (carried["findings"] if is_finished else [])


def test_server_start(db: ToEnterprise) -> None:
    config, unit = _carry_back_config(db, db.host)["config"], db.server["service"]
    started = db.host.call(
        "influxdb_rehearsal",
        package=db.join["package"],
        program=db.binary,
        staged_config=config,
        service=unit["name"],
        user=unit["user"],
        environment_files=unit["environment_files"],
    )
    if not started["starts"]:
        raise FleetError(
            f"InfluxDB {db.data_node['source']} does not start with the settings made since the join: {started['problem']}",
            remedy="correct them on the data node and run again",
        )


def prepare_rollback(db: ToEnterprise) -> None:
    """After an unfinished join, or if the data node is down, the server is compared with its own baseline."""
    carried = _carry_back_config(db, db.host)
    db.fleet.untouched = not db.join
    if not db.join:
        outage.end(db.fleet, 0.0)
    elif db.join.get("phase") != JOINED:
        outage.begin(db.fleet)
    if db.join.get("phase") == JOINED:
        baseline = {"target": {"config": carried.get("config")}, "announced": carried["announced"]}
        try:
            observe_service(db, "recorded", is_server=False, **baseline)
        except ModuleError as error:
            if error.facts.get("reason") == "unreachable":
                outage.begin(db.fleet, is_exact=False)


def require_quorum(db: ToEnterprise) -> None:
    modules.query_cluster(db)
    if not db.cluster_info.get("members"):
        error = db.cluster_info.get("msg", "The meta nodes have no quorum")
        raise FleetError(f"The data node cannot leave the cluster. {error}")


def _start_data_node(db: ToEnterprise) -> None:
    db.host.attempt("influxdb_join", state="data_node", state_dir=db.fleet.state_dir)


def compare_replicas(db: ToEnterprise) -> None:
    """An automatic rollback also removes a node that cannot be read, provided that each of its shards has a readable replica."""
    if is_member(db.cluster_info, db.data_node["address"]):
        _start_data_node(db)  # so that its replicas can be read
    waived = [one for one in db.fleet.accept if one in ("replica-differs", ACCEPT_PARTIAL)]
    db.notes = []
    try:
        _check_removal(db, waived)
    except ModuleError:
        if not db.fleet.failure or ACCEPT_PARTIAL in waived:
            raise
        _check_removal(db, [*waived, ACCEPT_PARTIAL])
        db.notes = [UNREAD]


def _check_removal(db: ToEnterprise, waived: list[str]) -> None:
    options = modules.member_options(db, "absent", force=ACCEPT_PARTIAL in waived, accept=waived)
    db.cluster_client.dry_run.call("influxdb_cluster_member", **options)


def remove_data_node(db: ToEnterprise) -> None:
    """remove-data wipes a running node, including its hinted handoff queues. A stopped node keeps its files."""
    outage.begin(db.fleet)
    db.host.call("influxdb_join", state="stopped", state_dir=db.fleet.state_dir)
    options = modules.member_options(db, "absent", force=True, accept=[ACCEPT_PARTIAL])
    held = {"state_dir": db.fleet.state_dir, "binary": db.fleet.binary}
    db.host.call("node_hold", state="stopped", service=db.server["service"]["name"], **held)
    try:
        db.cluster_client.call("influxdb_cluster_member", **options)
    finally:
        db.host.call("node_hold", state="released", **held)


def keep_data_node(db: ToEnterprise) -> None:
    _start_data_node(db)
    if db.join.get("phase") == JOINED:
        outage.end(db.fleet)
    raise FleetError(f"The host is still a data node. {db.variables['ansible_failed_result'].get('msg', '')}".strip())


def restore_server(db: ToEnterprise) -> None:
    administrator = {"username": db.server_user, "password": db.server_password} if db.server_user else {}
    restored = db.host.call("influxdb_join", state="standalone", state_dir=db.fleet.state_dir, **administrator)
    db.rollback_downtime = restored["seconds"]
    outage.end(db.fleet, restored["seconds"])


def verify_restored_data(db: ToEnterprise) -> None:
    fleet, api, http = db.fleet, db.data_node["api"], db.data_node["oss_http"]
    fleet.fingerprint = db.host.call(
        "influxdb_compare",
        data_nodes=[{"host": api["host"] if api["ssl"] else http["host"]}],
        port=http["port"],
        ssl=api["ssl"],
        validate_certs=db.server_validate_certs,
        ca_path=db.ca_path or None,
        **login(db.server_options),
        accept=[*fleet.accept, "values-extra"],  # these are the clients' writes during the comparison
        **{name: db.data_node["directories"][name] for name in ("meta_dir", "data_dir", "wal_dir")},
        state_dir=fleet.backup_dir_of(db.join["id"]),
        reconnect_timeout=fleet.reconnect_timeout,
    )["comparison"]
    fleet.swap = {"outcome": "rolled_back", "downtime": db.rollback_downtime, "notes": db.notes}


def verify_restored_service(db: ToEnterprise) -> None:
    fleet = db.fleet
    observe_service(db, "compared", is_server=True, restarted=True)
    if not objection(fleet.fingerprint, fleet.accept) and not fleet.service["objection"]:
        db.host.call("influxdb_join", state="verified", state_dir=fleet.state_dir)
