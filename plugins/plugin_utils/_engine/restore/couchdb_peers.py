# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a restore does about CouchDB's replication peers. module_utils/_couchdb/peers has the mechanisms."""

from __future__ import annotations

import json
from contextlib import suppress

from ....module_utils._couchdb.peers.resync import RESTORED, mark_of
from ....module_utils._errors import FleetError
from ..._ansible.invocation import given_options
from ..._node.checks import finding
from ..._products.cloudant_db import replications
from ..._products.cloudant_db.steps import restored_members
from ..._records import Facts, Finding, Result
from ..._records.full_backup import Replications
from ..._steps.scope import flag
from ..playbook_command import PlaybookCommand
from . import couchdb_wording as text
from .scope import SEQUENCES, Restore

LIST_SECONDS = 300
WAIT_SECONDS = 180
"""A job starts up to a minute after its cluster, and refreshes its count of pending changes about once a minute."""


def read_sequences(node: Restore) -> None:
    """Note where the backup's shards end, which tells earlier deletions from later ones."""
    if node.keep != RESTORED:
        return
    directory = f"{node.found['path']}/files{node.found['manifest']['data']['database']}"
    # An unfinished restore goes on without the backup's storage. follow_up() reports what that leaves out.
    with suppress(FleetError):
        node.sequences = json.dumps(node.host.call("cloudant_copies_info", database_dir=directory)["sequences"])


def _sequences(node: Restore) -> dict[str, Facts]:
    """Return the sequences by Erlang name, or none unless every member has read its own."""
    sequences = {}
    for member, found in node.found_by_member.items():
        encoded = node.host.hostvars[member].get(SEQUENCES)
        if not encoded:
            return {}
        sequences[found["manifest"]["server"]["node"]] = json.loads(encoded)
    return sequences


def _records(node: Restore) -> list[Replications]:
    """Return what the backup and the replaced server have shown, as far as they could."""
    records = list(node.replications)
    if "replications" in node.server:
        records.append(node.server["replications"])
    return records


def _request(node: Restore, action: str, limit: int, is_dry: bool = False, **arguments: object) -> Result:
    client = restored_members.api_client(node)
    connection = restored_members.connection(node, node.server)
    known = replications.merged(_records(node))
    return replications.request(
        client.dry_run if is_dry else client, connection, action, limit, known=known, **arguments
    )


def expected(node: Restore) -> list[Finding]:
    obstacle = "the server is not running"
    if node.found["current"]["running"]:
        connection = restored_members.connection(node, node.server)
        try:
            node.replications = [replications.survey(restored_members.api_client(node), connection)]
            obstacle = ""
        except FleetError as error:
            obstacle = error.problem
    records = _records(node)
    known = replications.merged(records)
    if not records:
        message = text.unknown(obstacle)
    elif replications.may_have_any(known):
        message = text.affected(known, node.keep, obstacle)
    else:
        return []
    subjects = [node.found["name"]]
    return [finding("restore-replaces", "blocker", message, text.choices(node.keep), subjects=subjects, kind="peers")]


def list_deletions(node: Restore) -> None:
    """Ask the server, just before it is replaced, what it has deleted since the backup."""
    if node.keep != RESTORED or not node.replications:
        return
    # Without the list, the documents are brought back after their deletions have arrived.
    with suppress(FleetError):
        listed = _request(node, "list_deletions", LIST_SECONDS, sequences=_sequences(node))
        node.deletions = json.dumps(listed["deleted"])


def follow_up(node: Restore) -> list[str]:
    restored_at = (node.result or node.found)["stopped_at"] or 0.0
    # Applying the choice again would bring back what clients have deleted since. The printed command for that accepts nothing.
    is_retry = not node.result and "restore-replaces" in node.accept
    if node.keep and is_retry and not _is_due(node, restored_at):
        return [text.CHANGES_READERS]
    if node.keep:
        return [*_resync(node, restored_at), text.CHANGES_READERS]
    if _is_due(node, restored_at):
        node.notes += [text.NOT_IN_STEP]
        return [text.CHOOSE_NOW, text.CHANGES_READERS]
    return [text.CHANGES_READERS]


def _is_due(node: Restore, restored_at: float) -> bool:
    """Return whether any replication may still be out of step."""
    try:
        predicted = _request(node, "resync", replications.SURVEY_SECONDS, is_dry=True, restored_at=restored_at)
    except FleetError:
        records = _records(node)
        return not records or replications.may_have_any(replications.merged(records))
    return bool(predicted["changed"])


def _resync(node: Restore, restored_at: float) -> list[str]:
    """Apply fleet_restore_keep, and return the operator's steps. Raises FleetError if the server does not allow it."""
    deleted = json.loads(node.deletions) if node.deletions else {"documents": {}, "complete": False}
    sequences = _sequences(node)
    arguments: Facts = {"keep": node.keep, "restored_at": restored_at, "sequences": sequences}
    try:
        result = _request(node, "resync", WAIT_SECONDS, deleted=deleted["documents"], **arguments)
    except FleetError as error:
        if error.facts.get("reason") != "credentials":  # any other error may follow some writes
            node.entered = True
        raise text.not_applied(node.keep, error) from error
    if result["changed"]:
        node.entered = True
        node.notes += text.done(result)
    node.notes += text.shortfalls(result)

    known = replications.merged([result["survey"], *_records(node)])
    steps = text.problems(result, node.keep)
    if node.keep == RESTORED and known["databases"] and not sequences:
        steps.append(text.NOT_IN_UNDO if node.is_undo else text.no_sequences(node.found["path"]))
    command = text.peer_command(_addresses(node), known["peer_ids"], mark_of(restored_at))
    # A job that was created after the backup has left a trace only on the replaced server.
    is_certain = bool(node.replications) and not known["unchecked"]
    peer_steps = text.for_peers(known, command, is_certain)
    steps += peer_steps
    can_revive = bool(node.keep == RESTORED and known["databases"] and sequences)
    awaits_deletions = can_revive and not deleted["complete"] and not result["is_repeat"]
    if awaits_deletions:
        steps += [text.UNLISTED, _repetition(node, text.REPEAT)]
    elif can_revive and peer_steps:
        steps.append(_repetition(node, text.REPEAT_IF_MISSING))
    if awaits_deletions or (peer_steps and not result["is_repeat"]):
        node.notes += [text.NOT_IN_STEP]
    return steps


def _repetition(node: Restore, purpose: str) -> str:
    """Return a step with the command that applies fleet_restore_keep again, and replaces nothing."""
    choice = {
        "fleet_hosts": ",".join(node.members),
        "fleet_product": node.backup_product,
        "fleet_backup_name": node.found["name"],
        "fleet_restore_keep": node.keep,
    }
    return PlaybookCommand(given_options(), node.variables).restore_step(purpose, choice)


def _addresses(node: Restore) -> list[Facts]:
    """Return the addresses at which a peer may reach the server. The inventory's comes first."""
    connection = restored_members.connection(node, node.server)
    hosts = [connection["host"]]
    for member, found in node.found_by_member.items():
        hosts += [member, node.host.hostvars[member].get("ansible_host") or member, found["manifest"]["hostname"]]
    shared = {"port": int(connection["port"]), "ssl": flag(connection.get("ssl", False))}
    return [{"host": str(host), **shared} for host in dict.fromkeys(hosts)]
