# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The facts of the role restore, and the calls that change a node."""

from __future__ import annotations

from functools import cached_property
from typing import TypedDict

from ....module_utils._errors import FleetError, error_in
from ....module_utils._host.undo_points import UNDO
from ....module_utils._product_names import product_of
from ....module_utils._restore.records import Found, Outlook
from ..._ansible.invocation import given_options
from ..._node.checks import finding
from ..._node.fleet import Fleet
from ..._records import Facts, Finding, Severity
from ..._records.full_backup import Replications
from ..._report.formatting import names
from ..._steps.modules import NODE_RESTORE
from ..._steps.scope import Fact
from ..playbook_command import PlaybookCommand
from .choice import successors

FOUND = "__restore_found"
RESULT = "__restore_result"
CAUSE = "__restore_cause"
IS_REBUILD = "__restore_is_rebuild"
NEXT_STEPS = "__restore_next_steps"
SEQUENCES = "__restore_sequences"
SOURCE = "__restore_source"


class Peers(TypedDict, total=False):
    """What the peers of a member have shown before its rebuild."""

    shards: int  # of the member
    is_connected: bool  # it still runs in their cluster
    versions: list[str]  # oldest first
    outdated_servers: list[str]  # in load balancers, with the old machine's address


class Restore(Fleet):
    """One node in a restore. The fact steps lists what it has reached in this run."""

    found = Fact[Found]({}, FOUND)  # the result of node_restore before any change
    result = Fact[Found]({}, RESULT)  # that of the start
    cause = Fact("", CAUSE)  # the id of what has stopped it
    notes = Fact[list[str]]([], "__restore_notes")  # further sentences for the verdict
    next_steps = Fact[list[str]]([], NEXT_STEPS)  # what is left to the operator
    has_stale_lock = Fact(False, "__restore_has_stale_lock")
    requested_product = Fact("", "__restore_product")  # without one, the backups decide
    source = Fact("", SOURCE)  # the inventory name whose backup it gets
    given_package = Fact[Facts]({}, "__restore_package")  # fleet_package, if it takes the place of the backup's
    is_rebuild = Fact(False, IS_REBUILD)  # it gets the data of its peers, which are not in the run
    of_peers = Fact[Peers]({}, "__restore_peers")  # in a rebuild
    turns = Fact[list[str]]([], "__restore_turns")  # its cluster's first member, "" for a single node, or none

    # Of CouchDB. The large ones are JSON, because Ansible renders every item of a fact.
    sequences = Fact("", SEQUENCES)  # those of the backup's shards
    replications = Fact[list[Replications]]([], "__restore_replications")  # of the replaced server, if it has responded
    deletions = Fact("", "__restore_deletions")  # what that has deleted since the backup

    @property
    def server(self) -> Facts:
        return self.found["manifest"]["server"]

    @property
    def backup_product(self) -> str:
        return product_of(self.server["role"])

    @property
    def members(self) -> list[str]:
        """The hosts that are restored together, including this one."""
        if self.is_rebuild:
            return [self.host.name]
        return self.backup_members

    @property
    def backup_members(self) -> list[str]:
        """The hosts that would get the backups which were taken together."""
        if len(self.server["members"]) == 1:
            return [self.host.name]
        return successors(self.server["members"], self._sources)

    @cached_property
    def _sources(self) -> dict[str, str]:
        return {name: self.host.hostvars[name].get(SOURCE) or name for name in self.run.selected_hosts}

    @cached_property
    def found_by_member(self) -> dict[str, Found]:
        return {name: self.host.hostvars[name][FOUND] for name in self.members}

    @property
    def is_undo(self) -> bool:
        """Whether the backup is the server as it was before a restore."""
        return UNDO in self.found.get("manifest", {})

    @property
    def wants_drill(self) -> bool:
        """Whether the run asks for a drill, or resumes one."""
        is_resumed = self.found.get("unfinished", {}).get("is_drill")
        return bool(self.is_drill or is_resumed) and not self.is_undo

    def finding(self, id_: str, severity: Severity, message: str, remedy: str, kind: str = "") -> Finding:
        """Return a finding about the chosen backup."""
        return finding(id_, severity, message, remedy, subjects=[self.found["name"]], kind=kind)

    def next_command(self, purpose: str, **choice: str) -> str:
        """Return a next step with the command that restores the same servers, with some other settings."""
        selection = {"fleet_hosts": ",".join(self.members), "fleet_product": self.backup_product}
        return PlaybookCommand(given_options(), self.variables).restore_step(purpose, {**selection, **choice})

    def members_before(self, step: str) -> list[str]:
        """Return the members that have not reached a step."""
        return [name for name in self.members if step not in self.host.hostvars[name].get("fleet_steps", ())]

    def require_all(self, step: str) -> None:
        if behind := self.members_before(step):
            problem = f"A cluster is restored as a whole, and {names(behind)} could not be {step}"
            raise FleetError(problem, reason="cluster-incomplete")

    def inspect(self, name: str) -> None:
        """Read a backup's manifest. Without a name, it is that of an unfinished restore, or else the newest."""
        self.found = self.host.call(NODE_RESTORE, state="inspected", **self._options(name))
        if not self.is_undo:
            self.source = self.found["manifest"]["host"]

    def is_running_now(self) -> bool:
        """Ask the node again. The detached process of a killed run may have started the server since the inspection."""
        inspected = self.host.call(NODE_RESTORE, state="inspected", **self._options(self.found["name"]))
        return inspected["current"]["running"]

    def check(self) -> None:
        """Run the checks that need no copy."""
        options = self._options(self.found["name"])
        checked = self.host.dry_run.call(NODE_RESTORE, state="prepared", **options)
        self.found = {**self.found, "files": checked.get("files", {})}
        if self.is_rebuild:  # the inspection was that for a restore
            self.found = {**self.found, "restored": checked["restored"], "earlier": checked["earlier"]}

    def reach(self, state: str, again: bool = False) -> None:
        """Bring the node to a state of node_restore."""
        options = self._options(self.found["name"])
        result = self.host.call(NODE_RESTORE, state=state, again=again, members=self.backup_members, **options)
        if state in ("started", "rebuilt"):
            self.result = result
        self.steps += [state]

    def outlook(self, state: str, credentials: Facts) -> Outlook:
        """Return what the node reads in the server's files. If the module fails, that is only the problem."""
        options = {**self._options(self.found["name"]), "credentials": credentials}
        result = self.host.attempt(NODE_RESTORE, state=state, **options)
        if result.get("failed"):
            problem = error_in(result).problem
            return {"problem": problem, "sending": {"problem": problem}, "hold": {"problem": problem}}
        return result["outlook"]

    def try_cookie(self, peers: list[str]) -> dict[str, bool | None]:
        """Return whether each of these Erlang nodes accepts the backup's cookie, or None where that is unknown."""
        result = self.host.call(NODE_RESTORE, state="predicted", peers=peers, **self._options(self.found["name"]))
        return result["outlook"]["cookie"]

    def _rebuild_credentials(self) -> Facts | None:
        if not self.is_rebuild:
            return None
        username = self.variables["cloudant_db_admin_user"]
        return {"username": username, "password": self.variables["cloudant_db_admin_password"]}

    def _package_option(self) -> Facts | None:
        if not self.given_package:
            return None
        return {"path": self.given_package["staged_path"], "version": self.given_package["package_version"]}

    def _options(self, name: str) -> Facts:
        return {
            "state_dir": self.state_dir,
            "directory": self.full_backup_dir or None,
            "host": self.host.name,
            "source": self.source or None,
            "name": name or None,
            "package": self._package_option(),
            "product": self.requested_product or None,
            "keep_expired": self.keep == "restored" and not self.is_undo,
            "accept": self.accept,
            "drill": self.wants_drill,
            "rebuild": self.is_rebuild or None,
            "credentials": self._rebuild_credentials(),
            "bandwidth": self.bandwidth,
            "reconnect_timeout": self.reconnect_timeout,
        }
