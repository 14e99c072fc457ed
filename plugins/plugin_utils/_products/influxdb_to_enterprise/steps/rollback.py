# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Removes a joined host from the cluster, and restores its OSS server.

The data node leaves only if the other nodes have every value that it has, unless the operator accepts otherwise. The
one exception is an automatic rollback of a node that cannot be read. If the removal is refused or fails, the data node
is started again. It is removed while it is stopped, so its files stay.

The restored server has the data from before the join, which is compared with its own files. Later writes stay in the
cluster. The rollback is marked as verified only if the data and the service have both passed.
"""

from __future__ import annotations

from .....module_utils._errors import FleetError
from .....module_utils._influxdb.api.timestamps import BILLION, format_time, parse_time
from .....module_utils._influxdb.join.record import JOINED
from .....module_utils._verdict import ACCEPT_PARTIAL, objection
from ...._node import outage
from ...._records import Facts, Finding
from ...._steps.errors import ModuleError
from ...._steps.modules import INFLUXDB_FINGERPRINT, INFLUXDB_JOIN, NODE_HOLD
from ...._toml import slurp_text
from ..join_checks import newer_write_findings, rollback_findings
from ..join_facts import is_member
from ..join_rollback import RollbackPlan, plan
from ..migration import databases
from ..scope import ToEnterprise, login
from . import modules
from .join import observe_service

UNREAD = (
    "The data node could not be read, so it left the cluster without a comparison of its replicas. Any writes that only it received"
    " are in its directories, which are kept as PATH.dbfleet-newer-N."
)


def _plan_config(db: ToEnterprise, users: list[Facts] | None = None) -> RollbackPlan:
    """Read the progress of the join, and derive the server's configuration from the data node's."""
    modules.read_join(db)
    join = db.join
    if not join.get("configs"):
        return RollbackPlan()
    texts = {}
    for name, path in join["configs"].items():
        texts[name] = slurp_text(db.host.slurp(path), path)
    planned = plan(join, texts, db.server["environment"], users, db.server_user)
    db.set_join({**join, "context": join["context"] | planned.rollback["context"]})
    return planned


def _stage_config(db: ToEnterprise, planned: RollbackPlan) -> str | None:
    """Send the derived configuration to the node, and return its path. It is never a fact, because it may hold secrets."""
    if not planned.rollback:
        return None
    rollback = {**planned.rollback, "config": planned.config}
    prepared = db.host.call(INFLUXDB_JOIN, state="prepared", state_dir=db.fleet.state_dir, rollback=rollback)
    return prepared["config"]


def _cluster_users(db: ToEnterprise) -> list[Facts] | None:
    """Return the users that the first responding data node lists, or None if none responds."""
    for endpoint in db.move["data_nodes"]:
        info = db.cluster_client.attempt("influxdb_info", **endpoint, **db.data_options)
        if "metadata" in info:
            return info["metadata"]["users"]
    return None


def check_rollback(db: ToEnterprise) -> None:
    """Set the findings of a rollback, and the diff of the configuration."""
    fleet = db.fleet
    is_finished = fleet.node["moved"]
    users = _cluster_users(db) if is_finished else None
    planned = _plan_config(db, users)
    fleet.config = {"diff": planned.config_diff}
    findings = rollback_findings(db.join, db.cluster_info)
    # The rollback of an unfinished join returns to the service that clients knew, so it needs no acceptance.
    if is_finished:
        findings += planned.findings
        findings += _check_newer_writes(db)
    fleet.findings = findings


def _check_newer_writes(db: ToEnterprise) -> list[Finding]:
    """Count the points of the server's databases that have a time after the join. Backfilled ones are not seen."""
    join_time = int(db.join["began"] * BILLION)
    shards = db.cluster_info.get("shards", ())  # a failed query has a finding of its own
    recent_shards = [shard for shard in shards if parse_time(shard["end"]) > join_time]
    names = sorted({shard["database"] for shard in recent_shards}.intersection(databases(db.move)))
    if not names:
        return []
    options = {**db.move["data_nodes"][0], **db.data_options, "databases": names}
    at_join = db.cluster_client.attempt(INFLUXDB_FINGERPRINT, **options, until=format_time(join_time))
    now = db.cluster_client.attempt(INFLUXDB_FINGERPRINT, **options)
    return newer_write_findings(at_join, now)


def test_server_start(db: ToEnterprise) -> None:
    """Stage the server's configuration, and require that a test server of the old version starts with it."""
    staged_config = _stage_config(db, _plan_config(db))
    service = db.server["service"]
    result = db.host.call(
        "influxdb_rehearsal",
        package=db.join["package"],
        program=db.binary,
        staged_config=staged_config,
        service=service["name"],
        user=service["user"],
        environment_files=service["environment_files"],
    )
    if not result["starts"]:
        raise FleetError(
            f"InfluxDB {db.data_node['source']} does not start with the settings made since the join: {result['problem']}",
            remedy="correct them on the data node and run again",
        )


def prepare_rollback(db: ToEnterprise) -> None:
    """Prepare the server's configuration, and record the service of a data node whose join had finished.

    After an unfinished join, or if that service cannot be recorded, the server is later compared with its own baseline.
    """
    planned = _plan_config(db)
    staged_config = _stage_config(db, planned)
    db.fleet.untouched = not db.join
    if not db.join:  # it failed before it changed anything
        outage.end(db.fleet, 0.0)
        return
    if db.join.get("phase") != JOINED:
        outage.begin(db.fleet)
        return
    target = {"config": staged_config}
    try:
        observe_service(db, "recorded", is_server=False, target=target, announced=planned.announced)
    except ModuleError as error:
        if error.facts.get("reason") == "unreachable":
            outage.begin(db.fleet, is_exact=False)


def require_quorum(db: ToEnterprise) -> None:
    modules.query_cluster(db)
    if not db.cluster_info.get("members"):
        error = db.cluster_info.get("msg", "The meta nodes have no quorum")
        raise FleetError(f"The data node cannot leave the cluster. {error}")


def _start_data_node(db: ToEnterprise) -> None:
    """Try to start the data node. A failure is ignored."""
    db.host.attempt(INFLUXDB_JOIN, state="data_node", state_dir=db.fleet.state_dir)


def compare_replicas(db: ToEnterprise) -> None:
    """Require that the other nodes have every value of this one."""
    if is_member(db.cluster_info, db.data_node["address"]):
        _start_data_node(db)  # so that its replicas can be read
    accepted = [id_ for id_ in db.fleet.accept if id_ in ("replica-differs", ACCEPT_PARTIAL)]
    db.notes = []
    try:
        _check_removal(db, accepted)
    except ModuleError:
        is_automatic = bool(db.fleet.failure)
        if not is_automatic or ACCEPT_PARTIAL in accepted:
            raise
        # An automatic rollback also removes a node that cannot be read, if each of its shards has a readable replica.
        _check_removal(db, [*accepted, ACCEPT_PARTIAL])
        db.notes = [UNREAD]


def _check_removal(db: ToEnterprise, accepted: list[str]) -> None:
    """Run the removal in check mode. Raises ModuleError if the module refuses it."""
    options = modules.member_options(db, "absent", force=ACCEPT_PARTIAL in accepted, accept=accepted)
    db.cluster_client.dry_run.call("influxdb_cluster_member", **options)


def remove_data_node(db: ToEnterprise) -> None:
    """Stop the data node, and remove it from the cluster while nothing can start it."""
    outage.begin(db.fleet)
    # remove-data wipes a running node, including its hinted handoff queues. A stopped node keeps its files.
    db.host.call(INFLUXDB_JOIN, state="stopped", state_dir=db.fleet.state_dir)
    # The stopped node cannot be read. The previous step has compared its replicas.
    options = modules.member_options(db, "absent", force=True, accept=[ACCEPT_PARTIAL])
    hold_options = {"state_dir": db.fleet.state_dir, "binary": db.fleet.binary}
    db.host.call(NODE_HOLD, state="stopped", service=db.server["service"]["name"], **hold_options)
    try:
        db.cluster_client.call("influxdb_cluster_member", **options)
    finally:
        db.host.call(NODE_HOLD, state="released", **hold_options)


def keep_data_node(db: ToEnterprise) -> None:
    """Start the data node again after its removal has failed, and repeat that failure."""
    _start_data_node(db)
    if db.join.get("phase") == JOINED:
        outage.end(db.fleet)
    error = db.variables["ansible_failed_result"].get("msg", "")
    raise FleetError(f"The host is still a data node. {error}".strip())


def restore_server(db: ToEnterprise) -> None:
    """Restore the OSS server's package, configuration and directories, and start it."""
    administrator = {}
    if db.server_user:
        administrator = {"username": db.server_user, "password": db.server_password}
    restored = db.host.call(INFLUXDB_JOIN, state="standalone", state_dir=db.fleet.state_dir, **administrator)
    db.rollback_downtime = restored["seconds"]
    outage.end(db.fleet, restored["seconds"])


def verify_restored_data(db: ToEnterprise) -> None:
    """Compare the restored files with what the server returns, and store the result for the engine to judge."""
    fleet = db.fleet
    api = db.data_node["api"]
    http = db.data_node["oss_http"]
    directories = db.data_node["directories"]
    result = db.host.call(
        "influxdb_compare",
        data_nodes=[{"host": api["host"] if api["ssl"] else http["host"]}],
        port=http["port"],
        ssl=api["ssl"],
        validate_certs=db.server_validate_certs,
        ca_path=db.ca_path or None,
        **login(db.server_options),
        accept=[*fleet.accept, "values-extra"],  # these are the clients' writes during the comparison
        meta_dir=directories["meta_dir"],
        data_dir=directories["data_dir"],
        wal_dir=directories["wal_dir"],
        state_dir=fleet.backup_dir_of(db.join["id"]),
        reconnect_timeout=fleet.reconnect_timeout,
    )
    fleet.fingerprint = result["comparison"]
    fleet.swap = {"outcome": "rolled_back", "downtime": db.rollback_downtime, "notes": db.notes}


def verify_restored_service(db: ToEnterprise) -> None:
    """Compare the server's service, and mark the rollback as verified if the data and the service have passed."""
    fleet = db.fleet
    observe_service(db, "compared", is_server=True, restarted=True)
    if not objection(fleet.fingerprint, fleet.accept) and not fleet.service["objection"]:
        db.host.call(INFLUXDB_JOIN, state="verified", state_dir=fleet.state_dir)
