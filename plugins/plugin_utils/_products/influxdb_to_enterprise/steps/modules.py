# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module calls that several steps share. Preflight runs them in check mode, and turns failures into findings."""

from __future__ import annotations

from ...._node.gates import require_no_blockers
from ...._records import Facts, Result
from ...._steps.modules import INFLUXDB_JOIN_INFO
from ...influxdb_enterprise.inventory import addresses
from ...influxdb_enterprise.rebalancing import meta_nodes
from ..checks import metadata_findings
from ..join_facts import join_endpoints
from ..migration import databases
from ..scope import ToEnterprise, login


def query_cluster(db: ToEnterprise) -> None:
    """Store the cluster's members and shards, or the error. Callers handle a failure."""
    # The inventory does not distinguish meta nodes from data nodes, so all are queried.
    nodes = addresses(db.hosts, db.host.hostvars)
    db.cluster_info = db.cluster_client.attempt("influxdb_cluster_info", meta_nodes=nodes, **db.meta_options)


def read_join(db: ToEnterprise) -> None:
    """Store the host's record of the join, which is {} if none has begun."""
    result = db.host.call(INFLUXDB_JOIN_INFO, state_dir=db.fleet.state_dir)
    db.set_join(result["join"])


def stored_metadata(db: ToEnterprise) -> Facts:
    """Return the metadata of a stopped server."""
    return db.host.call("influxdb_metastore_info", path=f"{db.source['meta_dir']}/meta.db")["metadata"]


def watch_server(db: ToEnterprise, seconds: int) -> Result:
    """Return the clients that write to the server, and its write counters."""
    nodes = [db.server_address]
    return db.server_client.call("influxdb_writers_info", data_nodes=nodes, seconds=seconds, **db.server_options)


def metadata_options(db: ToEnterprise, queries: bool = False, limits: bool = False) -> Facts:
    """Return the options of influxdb_metadata. The flags also create the continuous queries and the write limits."""
    return {
        **db.move["data_nodes"][0],
        **db.data_options,
        "metadata": db.move["metadata"],
        "replication": db.move["copies"],
        "passwords": db.passwords,
        "continuous_queries": queries,
        "write_limits": limits,
    }


def user_options(db: ToEnterprise) -> Facts:
    """Return the options of influxdb_cluster_users, for the users without a given password.

    The module runs on the server's host, so that no hash passes through the controller.
    """
    return {
        **db.meta_options,
        "meta_nodes": addresses(db.hosts, db.host.hostvars),
        "ca_path": db.ca_path or None,
        "meta_dir": db.source["meta_dir"],
        "users": [user["name"] for user in db.move["metadata"]["users"] if user["name"] not in db.passwords],
    }


def create_metadata(db: ToEnterprise, queries: bool = False, limits: bool = False) -> Result:
    """Create what the cluster lacks, and judge the differences that preflight missed, as in a restored database."""
    result = db.cluster_client.call("influxdb_metadata", **metadata_options(db, queries, limits))
    reported = db.metadata_check.get("different", [])
    unreported = [sentence for sentence in result.get("different", ()) if sentence not in reported]
    if unreported:
        incompatible = {subject: text for subject, text in result["incompatible"].items() if text in unreported}
        findings = metadata_findings(unreported, incompatible, ends_service=db.finish or db.joins)
        db.fleet.findings += findings
        db.metadata_check = {**db.metadata_check, "different": [*reported, *unreported]}
        require_no_blockers(db.fleet, findings)
    return result


def create_users_and_metadata(db: ToEnterprise) -> Result:
    if db.copies_users:
        db.host.call("influxdb_cluster_users", **user_options(db))
    return create_metadata(db)


def job_options(db: ToEnterprise) -> Facts:
    """Return the options that influxdb_transfer and influxdb_compare share."""
    return {
        **login(db.data_options),
        **db.source,
        "data_nodes": db.move["data_nodes"],
        "ssl": db.move["ssl"],
        "validate_certs": db.target["validate_certs"],
        "ca_path": db.ca_path or None,
        "patience": db.patience,
        "databases": databases(db.move),
        "method": db.transfer,
        "bandwidth": db.fleet.bandwidth,
        "accept": db.fleet.accept,
        "state_dir": db.fleet.state_dir,
        "reconnect_timeout": db.fleet.reconnect_timeout,
    }


def transfer_options(db: ToEnterprise) -> Facts:
    """Return the options of influxdb_transfer."""
    return {**job_options(db), "conflicts": db.conflicts}


def endpoints(db: ToEnterprise) -> Result:
    """Return the meta nodes that respond, and the data nodes including the joining host."""
    data_nodes = join_endpoints(db.cluster_info, db.hosts, db.host.hostvars, db.host.name, db.data_node)
    return {"meta_nodes": meta_nodes(db.cluster_info), "data_nodes": data_nodes}


def cluster_options(db: ToEnterprise) -> Facts:
    """Return the options that influxdb_cluster_member and influxdb_cluster_rebalance share."""
    password = db.secret("admin_password") or None
    return {**db.meta_options, **endpoints(db), "data_password": password, "method": db.target["method"]}


def member_options(db: ToEnterprise, state: str, force: bool, accept: list[str]) -> Facts:
    """Return the options of influxdb_cluster_member for the joining host."""
    member = {"kind": "data", "address": db.data_node["address"], "state": state, "force": force, "accept": accept}
    return {**cluster_options(db), **member}
