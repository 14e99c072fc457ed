# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Copies a running server into the cluster, compares the two, and retires the server.

The operator must act twice, and a run ends successfully with fleet_waiting until then: clients must first write to both
sides, and later to the cluster alone. The server is stopped only if no client writes to it and the comparison has
passed. Its last writes are then copied from its files and compared again; if that fails, it is started again. The
server's data is never removed.

A join saves its state, transfers and compares with the same steps.
"""

from __future__ import annotations

from .....module_utils._errors import FleetError
from .....module_utils._verdict import objection, summary
from ...._ansible import console
from ...._node import live_process
from ...._node.gates import fail_on
from ...._records import Result
from .. import migration
from ..scope import ToEnterprise, login
from . import modules


def _write_state(db: ToEnterprise, **changes: bool) -> None:
    db.host.write_json(db.state_file, {**db.move["note"], **changes})


def save_state(db: ToEnterprise) -> None:
    """Record the databases that the migration is about to create, so that a later run knows them as its own."""
    db.move = {**db.move, "note": migration.state_content(db.move, db.metadata_check)}
    _write_state(db)


def restore_database(db: ToEnterprise) -> None:
    """Restore the backup of the database that the task's loop has reached."""
    meta_node = db.restore["meta_node"]
    db.host.call(
        "influxdb_cluster_restore",
        backup=db.restore["directory"],
        database=str(db.variables["__influxdb_to_enterprise_database"]),
        replication=db.move["copies"],
        program=db.influxd_ctl,
        host=meta_node["host"],
        port=meta_node["port"],
        ssl=db.ssl,
        validate_certs=db.target["validate_certs"],
        ca_path=db.ca_path or None,
        accept=db.accepted,
        **login(db.data_options),
    )


def prepare_cluster(db: ToEnterprise) -> None:
    """Create the users and the databases, and check that the data can be copied."""
    modules.create_users_and_metadata(db)
    planned = db.host.dry_run.call("influxdb_transfer", **modules.transfer_options(db))
    database_count = len(db.move["metadata"]["databases"])
    shard_count = planned["progress"]["shards_total"]
    db.fleet.staged_detail = f"databases: {database_count}, shards: {shard_count}"


def transfer(db: ToEnterprise) -> None:
    """Send what was written since the last transfer."""
    result = db.host.call("influxdb_transfer", **modules.transfer_options(db))
    db.transfer_summary = migration.transfer_summary(result)
    db.set_aside = result.get("set_aside", [])


def await_dual_writes(db: ToEnterprise) -> None:
    """Wait for the server's clients to write to the cluster too. If some still do not, leave that to the operator."""
    db.watched = modules.watch_server(db, db.watch)
    retries = max(db.wait, 0) // max(db.watch, 1)  # each attempt watches the cluster for db.watch seconds
    for retries_left in reversed(range(retries + 1)):
        in_cluster = db.cluster_client.call(
            "influxdb_writers_info", data_nodes=db.move["data_nodes"], seconds=db.watch, **db.data_options
        )
        missing = ", ".join(migration.missing_writers(db.watched, in_cluster))
        if not missing or not retries_left:
            break
        console.show(f"{db.host.name}  waiting up to {retries_left * db.watch} s for writes to the cluster: {missing}")
    db.fleet.phase_detail = db.transfer_summary
    if missing:
        db.fleet.waiting = f"Have these clients write to the cluster too, and keep writing to the server: {missing}"
    else:
        db.fleet.waiting = ""


def create_queries(db: ToEnterprise) -> None:
    modules.create_metadata(db, queries=True)


def _compare_values(db: ToEnterprise) -> Result:
    # Sizes and modification times of the replicas show which shards are unchanged since they were verified.
    modules.query_cluster(db)
    options = dict(modules.job_options(db))
    if db.compare == "values":
        options["method"] = "values"
    return db.host.call("influxdb_compare", **options, shards=db.cluster_info.get("shards", []))


def compare(db: ToEnterprise) -> None:
    """Compare the server's data with every data node, and fail on a difference or a gap that is not accepted."""
    fleet = db.fleet
    result = _compare_values(db)
    if result["behind"]:  # the server received writes after the last transfer
        db.host.call("influxdb_transfer", **modules.transfer_options(db))
        result = _compare_values(db)
    fleet.fingerprint = result["comparison"]
    fleet.phase_detail = f"{fleet.fingerprint['sentence']} on every data node ({len(db.move['data_nodes'])})"
    if objection(fleet.fingerprint, fleet.accept):
        fleet.acceptable += migration.acceptable_ids(result)
        raise FleetError(migration.comparison_failure(result, fleet.accept))
    db.losses = migration.losses(result, db.set_aside)


def await_switch(db: ToEnterprise) -> None:
    """End the run with the request to take the clients off the server."""
    db.fleet.waiting = (
        f"Data in the cluster: {summary(db.fleet.fingerprint)}. "
        "Take the clients off the server, and run again with -e influxdb_to_enterprise_finish=true"
    )
    db.fleet.phase_detail = "the server stays in use"


def require_idle(db: ToEnterprise) -> None:
    """Require that no client has written to the server since it was last watched, and that the comparison passed."""
    activity = modules.watch_server(db, db.watch)
    clients = migration.writers(activity, earlier=db.watched)
    if clients:
        raise FleetError(
            f"The server was not stopped, because clients write to it: {', '.join(clients)}",
            remedy="switch them to the cluster and run again",
        )
    fail_on(objection(db.fleet.fingerprint, db.fleet.accept))


def record_stop(db: ToEnterprise) -> None:
    """Record that the server is stopped on purpose, so that the next run continues if this one is interrupted."""
    live_process.expect_restart(db.fleet)
    _write_state(db, stopping=True)


def stop_server(db: ToEnterprise) -> None:
    db.host.call("ansible.builtin.service", name=db.server["service"]["name"], state="stopped")


def require_same_metadata(db: ToEnterprise) -> None:
    """Require that the stopped server has no database, user or continuous query that this run has not copied."""
    final_metadata = modules.stored_metadata(db)
    added = migration.added_metadata(db.move, final_metadata, db.databases)
    if added:
        raise FleetError(f"Created on the server during this run: {', '.join(added)}", remedy="run again")


def apply_write_limits(db: ToEnterprise) -> None:
    modules.create_metadata(db, limits=True)


def restart_server(db: ToEnterprise) -> None:
    """Start the server again after its final verification has failed, and repeat that failure."""
    db.host.call("ansible.builtin.service", name=db.server["service"]["name"], state="started")
    _write_state(db, stopping=False)
    error = db.variables["ansible_failed_result"].get("msg", "")
    raise FleetError(f"The final verification failed, so the server was started again. {error}".strip())


def retire_server(db: ToEnterprise) -> None:
    """Disable the stopped server, and record that the migration is complete."""
    name = db.server["service"]["name"]
    db.host.call("ansible.builtin.service", name=name, enabled=False)
    db.host.write_json(db.state_file, migration.finished_state(db.move))
    db.fleet.phase_detail = f"{name} is stopped and disabled; its data stays where it is"
