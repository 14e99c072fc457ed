# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides whether a run rebuilds one CouchDB member from its peers, and whether it may. This changes nothing.

The peers are not in the run. They are queried through their APIs, at their addresses in the inventory.
"""

from __future__ import annotations

from ....module_utils._couchdb.config.own_settings import release
from ....module_utils._errors import FleetError, name_list
from ....module_utils._haproxy import statistics
from ....module_utils._version_rules.couchdb import READS_BOTH, SYNC_KEEPS_PROPS
from ..._node.checks import finding
from ..._products.cloudant_db.balancers import without_login
from ..._records import Facts, Finding
from ..._report.formatting import names
from . import erlang_names, files, machine, wording
from .products.couchdb import about_search
from .products.registry import product_of_backup
from .rebuilt_cluster import RebuiltCluster
from .scope import Restore

PAGE = "docs/couchdb_rebuild.md"
SHARDS_SHOWN = 20


def is_meant(node: Restore) -> bool:
    """Return whether the run has selected exactly one member of a CouchDB cluster's backup."""
    if not product_of_backup(node).can_rebuild or node.is_undo or node.is_drill:
        return False
    unfinished = node.found["unfinished"]
    if unfinished and not unfinished.get("rebuild"):  # of the whole cluster
        return False
    selected = [name for name in node.members if name in node.run.selected_hosts]
    return len(node.members) > 1 and selected == [node.host.name]


def choose(node: Restore) -> None:
    """Make the run a rebuild, unless the settings or the version rule that out. The backup's data need not be whole."""
    if not SYNC_KEEPS_PROPS.applies_to(release(node.found["manifest"]["version"])):
        problem = (
            "A member before CouchDB 3.2 cannot be rebuilt alone. CouchDB 2 does not expose its shards,"
            " and 3.0 and 3.1 would create those of a partitioned database without partitions"
        )
        raise FleetError(problem, remedy=f"rebuild it by hand ({PAGE}); or {_whole(node)}", reason="member-missing")
    if node.keep:
        problem = "fleet_restore_keep does not apply to the rebuild of one member, which gets what its peers have"
        raise FleetError(problem, remedy=f"unset it; or {_whole(node)}", reason="member-missing")
    if not {"username", "password"} <= set(product_of_backup(node).credentials()):
        remedy = "set cloudant_db_admin_user and cloudant_db_admin_password"
        raise FleetError(
            "The rebuild of a member needs an administrator of its peers", remedy=remedy, reason="credentials"
        )
    node.is_rebuild = True


def _whole(node: Restore) -> str:
    return f"restore the whole cluster, which loses its newer writes: select all of {','.join(node.backup_members)}"


def findings(node: Restore) -> list[Finding]:
    """Return the blockers. Raises FleetError if the member cannot be rebuilt."""
    cluster = RebuiltCluster(node)
    if not cluster.peers:
        remedy = f"add the other members to the inventory, with the fleet_cluster of {node.host.name}"
        raise FleetError("The inventory has none of the member's peers", remedy=remedy, reason="member-missing")
    survey = cluster.survey_peers()
    require_healthy(survey)
    _require_member(node, survey)
    erlang_names.require_own_fit(node, survey["nodes"])
    _require_no_twin(node, cluster, survey["lost"])
    outdated = _check_balancers(node, cluster)
    other_version = _other_version(node, survey)
    node.of_peers = {
        "shards": survey["lost"]["shards"],
        "is_connected": survey["lost"]["is_connected"],
        "versions": sorted(survey["versions"], key=release),
        "outdated_servers": outdated,
    }
    if node.found["unfinished"].get("rebuild"):  # its loss was accepted, and a new database may have a shard only here
        return []
    _require_shards(node, survey["lost"])
    about_backup = [*other_version, *_other_cookie(node, survey), *files.expected(node)]
    blockers = [_replacement(node, cluster), *about_backup, *machine.expected(node), *about_search(node)]
    if outdated:
        message = f"The load balancers still have the old machine's address: {names(outdated)}"
        remedy = "change it to this machine's, now or after the rebuild"
        blockers.append(finding("restore-replaces", "warning", message, remedy, subjects=outdated, kind="balancer"))
    return blockers


def require_healthy(survey: Facts) -> None:
    if problems := survey["problems"]:
        described = " ".join(problem["message"] for problem in problems)
        raise FleetError(f"A member is rebuilt only from healthy peers. {described}", reason=problems[0]["id"])


def _require_member(node: Restore, survey: Facts) -> None:
    if not survey["lost"]["is_member"]:
        raise FleetError(
            f"The peers do not list {node.server['node']} as a member",
            remedy="check fleet_cluster. If the member was removed, add a new one as CouchDB's manual describes",
            reason="member-unknown",
        )


def _require_no_twin(node: Restore, cluster: RebuiltCluster, lost: Facts) -> None:
    """Refuse a member that runs on another machine. A connection can outlast a dead one by 75 seconds."""
    if not lost["is_connected"] or node.found["current"]["running"]:
        return
    if not node.is_running_now():
        raise FleetError(
            f"{cluster.name} is connected to its peers, but does not run on {node.host.name}",
            remedy="stop it on the machine that runs it. If that has just died, run again in two minutes",
            reason="member-unknown",
        )


def _check_balancers(node: Restore, cluster: RebuiltCluster) -> list[str]:
    """Require that each load balancer knows the member, and would keep clients from it in maintenance mode.

    Return the servers that have an address of the old machine.
    """
    lost_addresses = node.found.get("machine", {}).get("lost_addresses", ())
    outdated = []
    for balancer in cluster.balancers:
        url = without_login(balancer["stats_url"])
        try:
            servers = cluster.servers_of(balancer)
        except FleetError as error:
            raise FleetError(error.problem, error.expected, error.remedy, reason="balancer-unreachable") from error
        rows = [{**server, "svname": server["name"], "addr": server["address"]} for server in servers]
        try:
            own = statistics.match(rows, cluster.own["host"], cluster.own["port"], cluster.server_names)
        except FleetError as error:
            remedy = "set cloudant_db_server to the member's name in HAProxy"
            raise FleetError(f"{url}: {error.problem}", error.expected, remedy, reason="balancer-server") from error
        # The check of a server that is down does not show its kind, but those of its peers do.
        if not statistics.has_http_check(own) or not any(row["check_code"] for row in rows):
            raise FleetError(
                f"{url} has no HTTP health check for {node.host.name}, and would send clients to the empty member",
                remedy="set 'option httpchk GET /_up' and 'http-check disable-on-404' in the backend of HAProxy,"
                " and 'check' for the server",
                reason="balancer-check",
            )
        if (own["addr"] or "").rpartition(":")[0].strip("[]") in lost_addresses:
            outdated.append(f"the server {own['svname']} at {own['addr']} in {url}")
    return outdated


def _other_version(node: Restore, survey: Facts) -> list[Finding]:
    """Return a blocker if no peer has the backup's version. Raises FleetError if they could not work together."""
    version = node.found["manifest"]["version"]
    versions = sorted(survey["versions"], key=release)
    if version in versions:
        return []
    problem = f"The backup {node.found['name']} has CouchDB {version}, but the peers run {names(versions)}"
    remedy = f"choose a backup of their version with fleet_backup_name; or rebuild the member by hand ({PAGE})"
    if release(version)[0] != release(versions[0])[0] or release(version) > release(versions[-1]):
        raise FleetError(problem, remedy=remedy, reason="version-path")
    if survey["lost"]["has_new_hashes"] and not READS_BOTH.applies_to(release(version)):
        raise FleetError(f"{problem}, whose password hashes it cannot read", remedy=remedy, reason="version-path")
    remedy = f"to rebuild the member with {version} and upgrade it afterwards, add version-path to fleet_accept"
    return [finding("version-path", "blocker", problem, remedy, subjects=[version, *versions])]


def _other_cookie(node: Restore, survey: Facts) -> list[Finding]:
    """Return a blocker if a peer rejects the backup's Erlang cookie."""
    accepted = node.try_cookie([peer["name"] for peer in survey["nodes"]])
    if rejecting := [peer for peer, is_accepted in accepted.items() if is_accepted is False]:
        message = f"The backup's Erlang cookie is rejected by {names(sorted(rejecting))}"
        remedy = (
            "choose a newer backup; or proceed, and the run stops with the member isolated in maintenance mode."
            " Then give it the peers' cookie, usually -setcookie in vm.args, restart it, and run again"
        )
        return [node.finding("cookie-rejected", "blocker", message, remedy)]
    if not any(accepted.values()):
        node.notes += ["The backup's Erlang cookie could not be tried on the peers beforehand"]
    return []


def _require_shards(node: Restore, lost: Facts) -> None:
    if sole := lost["sole"]:
        shards = name_list([f"{shard['database']} {shard['range']}" for shard in sole], SHARDS_SHOWN)
        raise FleetError(
            f"No peer has a copy of these shards: {shards}",
            remedy="delete those databases through a peer, run again, and then get them back from a backup"
            f" ({PAGE}#a-shard-without-another-copy); or {_whole(node)}",
            reason="shard-copy-single",
        )
    if disputed := lost["disputed"]:
        raise FleetError(
            f"The peers disagree on the _security of {name_list(disputed, SHARDS_SHOWN)}",
            remedy="write the right object again, with PUT /DATABASE/_security through a peer",
            reason="security-changed",
        )


def _replacement(node: Restore, cluster: RebuiltCluster) -> Finding:
    found = node.found
    sentences = [
        f"This is a rebuild of {cluster.name} from its peers {names(cluster.peers)}, which keep serving",
        f"The backup {found['name']} supplies only the package and the configuration",
        wording.version_change(found),
        "The member starts empty, gets the peers' data and logins, and stays in maintenance mode until it has caught up",
        "Its _local documents, such as the checkpoints of replications, do not return",
        "A shard whose views CouchDB does not build gets an empty purge, which raises its purge_seq on all members",
    ]
    if data := [path for path in found["current"]["paths"] if path in found["manifest"]["data"].values()]:
        sentences.append(f"Whatever is in {names(data, len(data))} moves aside, and is not deleted")
        if node.of_peers["is_connected"]:
            sentences.append("The running member first leaves service, and hands its writes to the peers")
        else:
            sentences.append("Writes that never reached a peer are then only in those files")
    if found["current"].get("has_rollback"):
        sentences.append("The member's last upgrade can then no longer be rolled back")
    if not cluster.balancers:
        sentences.append("cloudant_db_balancers is empty, so make sure that any load balancer checks /_up")
    remedy = f"{wording.ACCEPT}. To return the whole cluster to the backup, select all its members"
    return node.finding("restore-replaces", "blocker", ". ".join(sentences), remedy, kind="rebuild")
