# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""CouchDB, whose members replicate with each other, and whose databases may with any peer."""

from __future__ import annotations

from collections.abc import Iterator

from .....module_utils._couchdb.node.node import erlang_host
from .....module_utils._errors import FleetError
from .....module_utils._restore.records import Sending
from .....module_utils._text import plural
from ...._products.cloudant_db.steps import restored_members
from ...._records import Finding
from ...._report.formatting import names
from ... import utility
from .. import choice, couchdb_peers, erlang_names
from ..scope import Restore
from .product import Product, listed

MEMBERS_UNCHECKED = "members-unchecked"
CONNECTIONS_UNCHECKED = "connections-unchecked"
LOOPBACK = ("127.0.0.1", "localhost", "nohost")
"""No other machine can connect to a node with one of these in its Erlang name."""


def _remedy_for(unchecked: str) -> str:
    return (
        "set cloudant_db_admin_user and cloudant_db_admin_password to a login that the server accepts, and run again;"
        f" or check /_membership yourself, and add {unchecked} to fleet_accept"
    )


class CouchDB(Product):
    variables = {"username": "cloudant_db_admin_user", "password": "cloudant_db_admin_password"}  # noqa: RUF012
    login_settings = "[admins] and [chttpd] require_valid_user"
    held = "replications"
    has_peers = True
    can_rebuild = True

    def _erlang_names(self) -> list[str]:
        return [found["manifest"]["server"]["node"] for found in self.node.found_by_member.values()]

    def _acts_for_peers(self) -> bool:
        """Replications belong to a whole cluster, so its first member acts for all."""
        return self.node.host.name == self.node.members[0] and not self.node.wants_drill

    def read_backup(self) -> None:
        couchdb_peers.read_sequences(self.node)

    def require_cluster(self) -> None:
        self._require_no_new_member()
        erlang_names.require_fit(self.node)

    def _require_no_new_member(self) -> None:
        """Compare the backup's members with the inventory, and with the server's if it responds."""
        node = self.node
        backup = node.found["name"]
        known = node.members
        if not set(known) & set(node.server["members"]):  # the copy has no member that an original could reach
            known = [*known, *node.server["members"]]
        choice.require_known(restored_members.in_inventory(node), known, backup)
        if not node.found["current"]["running"]:
            return
        try:
            peers = restored_members.peers(node, node.server)
        except FleetError as error:
            is_reachable = erlang_host(node.server["node"]) not in LOOPBACK
            if is_reachable and choice.needs_acceptance(node.host.name, node.found_by_member):
                message = (
                    f"Could not check for members outside the inventory, whose newer data would mix: {error.problem}"
                )
                node.findings += [node.finding(MEMBERS_UNCHECKED, "blocker", message, _remedy_for(MEMBERS_UNCHECKED))]
            return
        choice.require_known(peers, self._erlang_names(), backup)

    def decisions(self) -> list[Finding]:
        findings: list[Finding] = []
        if self._acts_for_peers():
            findings += couchdb_peers.expected(self.node)
        return [*findings, *about_search(self.node)]

    def ask_replaced_server(self) -> None:
        if self._acts_for_peers():
            couchdb_peers.list_deletions(self.node)

    def _require_connected(self) -> None:
        node = self.node
        expected = self._erlang_names()
        if len(expected) == 1:
            return
        try:
            connected = restored_members.wait_for(node, node.server, expected)
        except FleetError as error:  # the inventory's credentials may be newer than the backup, or missing
            problem = f"Could not check that the restored members see each other: {error.problem}"
            if CONNECTIONS_UNCHECKED not in node.accept:
                remedy = _remedy_for(CONNECTIONS_UNCHECKED)
                raise FleetError(problem, remedy=remedy, reason=CONNECTIONS_UNCHECKED) from error
            node.notes += [problem]
            return
        if strangers := sorted(set(connected) - set(expected)):
            raise FleetError(
                f"The restored node is connected to {names(strangers)}, whose newer data may have mixed with the backup's",
                remedy="stop the service there and on all members, and restore again",
                reason="member-unknown",
            )
        if unseen := [name for name in expected if name not in connected]:
            remedy = "check their names and the Erlang ports, and run again to repeat this check"
            problem = f"The restored node is not connected to {names(unseen)}"
            raise FleetError(problem, remedy=remedy, reason="member-down")

    def follow_up(self) -> Iterator[str]:
        self._require_connected()
        if self._acts_for_peers() and not utility.is_dry_run(self.node):
            yield from couchdb_peers.follow_up(self.node)

    def senders(self, sending: Sending) -> str:
        """The jobs are in the vendor's data files, so only the manifest's record shows them."""
        known = self.node.server.get("replications")
        parts = list(sending.get("senders", []))
        if known:
            jobs = [f'replication "{job["name"]}" from {job["source"]} to {job["target"]}' for job in known["jobs"]]
            if jobs:
                parts.append(listed(jobs, known["job_count"]))
            # The record does not list these, and their URLs can have the original's name.
            if internal := known.get("internal_count"):
                parts.append(f"{plural(internal, 'replication')} within one server, which may be the original")
        elif self.node.found.get("machine", {}).get("is_original") is False:  # 0.6.0 recorded neither jobs nor machine
            if not any("replications" in found["manifest"]["server"] for found in self.node.found_by_member.values()):
                parts.append("any replications that it has, which this backup does not record")
        return "; ".join(parts)


def about_search(node: Restore) -> list[Finding]:
    """An index resumes at its own sequence, which lies ahead of the shard's. A drill uses no other machine's Nouveau."""
    if not node.server.get("has_search") or node.wants_drill:
        return []
    message = "Search indexes outside the data directories would keep their newer content, and then miss new writes"
    remedy = (
        "if Clouseau or Nouveau has its indexes there, stop it and clear its index directory first."
        " Start it once the server's data is replaced"
    )
    return [node.finding("search-stale", "blocker", message, remedy)]
