# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The rebuild of one CouchDB member from its peers: its procedure, and the steps of the role's rebuild.yml in their order.

The member passes through the modes of an upgraded one (_products/cloudant_db/steps/rejoin.py). In maintenance mode, it
catches up and answers no read from its own shards. In the mode nolb, it gets new writes directly, and catches up with
the last ones that it missed. Only then does /_up admit the load balancers.

No step trusts an earlier run. Until the last one has ended, the next run takes the member through all of them again.
"""

from __future__ import annotations

from contextlib import suppress

from ....module_utils._errors import FleetError, error_in, name_list, problem_of
from ....module_utils._text import plural
from ..._node.gates import fail_on, poll
from ..._records import Facts
from ..steps.locks import lost_lock
from . import given_package, machine, rebuild_checks, repetition, wording
from .procedure import Procedure
from .rebuilt_cluster import RebuiltCluster
from .scope import Restore

JOIN_RETRIES = 60
RELEASED = "released"


def hand_over(node: Restore) -> None:
    """Take a member that still runs in its cluster out of service, and wait until its peers have all its writes."""
    fail_on(lost_lock(node))
    if node.found["unfinished"] or not node.of_peers["is_connected"]:
        return
    cluster = RebuiltCluster(node)
    had_served = False
    try:
        had_served = cluster.set_mode("enabled", with_peers=True, with_balancers=True)["before"]["status"] == "ok"
        cluster.sync(stall_timeout=cluster.wait)
    except FleetError as error:
        if had_served:
            cluster.set_mode("disabled")
        raise FleetError(
            f"The running member could not hand its writes to its peers: {error.problem}",
            remedy="to rebuild it nevertheless, stop its service and run again. Its files then move aside",
            reason="behind",
        ) from error


def start_empty(node: Restore) -> None:
    node.entered = True
    node.reach("started")
    if not node.result["unfinished"]:  # an earlier run was interrupted in its very last records
        node.steps += [RELEASED]


def join_peers(node: Restore) -> None:
    """Wait until the member is in its cluster, in maintenance mode, and give it the peers' logins."""
    cluster = RebuiltCluster(node)
    try:
        # To see the flag, each peer connects to the member. It has no list of them yet.
        cluster.set_mode("enabled", with_peers=True, with_balancers=True)
    except FleetError as error:
        rebuild_checks.require_healthy(cluster.survey_peers())  # a dead peer cannot see the member either
        raise _explained(node, error) from error
    _await_membership(node, cluster)
    node.reach("joined")


def _explained(node: Restore, error: FleetError) -> FleetError:
    """Return why the member has not joined."""
    if error.facts.get("reason") == "credentials":
        remedy = "stop its service and run again, which gives it the inventory's administrator"
        return FleetError(error.problem, remedy=remedy, reason="credentials")
    peers = error.facts.get("seen", {}).get("peers", ())
    if not any(peer["error"] for peer in peers):
        return error
    return FleetError(
        f"The peers cannot connect to {node.server['node']}",
        remedy="check that its name leads to this machine on each peer, and that the Erlang ports are open."
        " If the Erlang cookie has changed since the backup, set the peers' on this member, and restart it."
        " Then run again",
        reason="member-down",
    )


def _await_membership(node: Restore, cluster: RebuiltCluster) -> None:
    def error_of(state: Facts) -> str:
        if "problems" not in state:
            return error_in(state).problem
        expected = ("in-maintenance", [cluster.name])
        problems = [problem for problem in state["problems"] if (problem["id"], problem["nodes"]) != expected]
        return " ".join(problem["message"] for problem in problems)

    if error := error_of(poll(node.host, cluster.query_members, error_of, JOIN_RETRIES)):
        rebuild_checks.require_healthy(cluster.survey_peers())
        raise FleetError(f"The member has not joined its cluster. {error}", reason="membership-differs")


def fill(node: Restore) -> None:
    """Wait for the documents, the purges and the views, and copy _security and _revs_limit."""
    cluster = RebuiltCluster(node)
    cluster.sync()
    _repair(cluster)
    node.reach("indexed")


def _repair(cluster: RebuiltCluster) -> None:
    if differences := cluster.repair()["differences"]:
        databases = name_list([difference["database"] for difference in differences])
        raise FleetError(
            f"The replicas disagree on the _security of {databases}",
            remedy="write the right object again, with PUT /DATABASE/_security through a peer, and run again",
            reason="security-changed",
        )


def release(node: Restore) -> None:
    """Repeat all of that for what has changed meanwhile, and return the member to service."""
    fail_on(lost_lock(node))
    cluster = RebuiltCluster(node)
    node.reach("joined")
    _await_membership(node, cluster)  # new settings may have needed a restart
    cluster.sync()
    _repair(cluster)
    try:
        cluster.set_mode("nolb")
        cluster.sync()
        _repair(cluster)
    except FleetError:
        with suppress(FleetError):  # it must not hide the cause
            cluster.set_mode("enabled")
        raise
    cluster.set_mode("disabled")
    node.steps += [RELEASED]


def finish(node: Restore) -> None:
    if node.result["unfinished"]:
        node.reach("rebuilt")
    node.notes += node.result["notes"]
    node.next_steps += _about_balancers(node)
    node.next_steps += [*machine.follow_up(node), *_next_steps(node)]


def success(node: Restore) -> str:
    version = node.found["manifest"]["version"]
    shards = plural(node.of_peers["shards"], "shard")
    return f"{version} serves again, with {shards} rebuilt from its peers.{wording.moved_aside(node.result)}"


def _about_balancers(node: Restore) -> list[str]:
    """Wait until the load balancers have taken the member back, or else return the step that is left."""
    if outdated := node.of_peers["outdated_servers"]:
        return [f"Give the load balancers this machine's address: {name_list(outdated)}."]
    cluster = RebuiltCluster(node)
    if not cluster.balancers:
        return []
    try:
        cluster.set_mode("disabled", with_balancers=True)
    except FleetError as error:
        return [f"Check the member's address and state in the load balancers: {problem_of(error)}."]
    return []


def _next_steps(node: Restore) -> list[str]:
    steps = []
    newest = node.of_peers["versions"][-1]
    if node.found["manifest"]["version"] != newest:
        steps.append(f"Upgrade this member to {newest}, which its peers run.")
    if node.server.get("has_search"):
        steps.append("Search indexes are built in the background. Until then, a query with stale=ok can miss rows.")
    return steps


def already_done(node: Restore) -> str:
    how_to_repeat = repetition.how_to_repeat(node.found_by_member)
    return f"Already rebuilt from its peers.{wording.moved_aside(node.found)} To rebuild it again, {how_to_repeat}"


def after_failure(node: Restore) -> None:
    if RELEASED in node.steps:
        node.notes += ["The member serves again. Run the same command again to finish the rebuild"]
    elif node.entered or node.found["unfinished"]:
        node.notes += [
            "The rebuild is unfinished. Do not take the member out of maintenance mode: this playbook does that"
        ]


PROCEDURE = Procedure(
    choice=[rebuild_checks.choose, given_package.check],
    requirements=[],
    needs_decisions=lambda node: not node.found["restored"],
    decisions=[rebuild_checks.findings, repetition.blockers],
    preparation=[given_package.stage, lambda node: node.reach("prepared")],
    follow_up=[],
    subject=lambda _node: "The rebuild from its peers",
    success=success,
    already_done=already_done,
    after_failure=after_failure,
)
