# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a restore does about CouchDB's replication peers. module_utils/_couchdb/peers has the mechanisms."""

from __future__ import annotations

import json
from contextlib import suppress

from ....module_utils._couchdb.peers.resync import RESTORED, mark_of
from ....module_utils._errors import FleetError
from ..._products.cloudant_db import replications
from ..._products.cloudant_db.steps import restored_members
from ..._records import Facts, Finding, Result
from ..._records.full_backup import Replications
from ..._steps.modules import CLOUDANT_COPIES_INFO
from ..._steps.scope import flag
from . import couchdb_wording as text
from . import repetition
from .scope import SEQUENCES, Restore

LIST_SECONDS = 300
WAIT_SECONDS = 180
"""A job starts up to a minute after its cluster, and refreshes its count of pending changes about once a minute."""
OUTCOME = "restore-peers.json"
"""In the state directory: how the last resync has ended, so that a retry fails for the same reason."""
SKIPPED = "peers-skipped"
UNLISTED = "deletions-unlisted"
INCOMPLETE = "peers-incomplete"


def read_sequences(node: Restore) -> None:
    """Note where the backup's shards end, which tells earlier deletions from later ones."""
    if node.keep != RESTORED:
        return
    directory = f"{node.found['path']}/files{node.found['manifest']['data']['database']}"
    # An unfinished restore goes on without the backup's storage. follow_up() reports what that leaves out.
    with suppress(FleetError):
        node.sequences = json.dumps(node.host.call(CLOUDANT_COPIES_INFO, database_dir=directory)["sequences"])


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
    known = replications.merged(_records(node))
    if not replications.may_have_any(known):  # without any record, follow_up() asks the restored server
        return []
    if node.keep == RESTORED and node.is_undo:
        return [node.finding(UNLISTED, "blocker", text.NOT_IN_UNDO, text.UNDO_CHOICES)]
    message = text.affected(known, node.keep, obstacle)
    if not node.keep:
        return [node.finding(SKIPPED, "blocker", message, text.choices(node.keep))]
    if node.keep == RESTORED and obstacle:
        remedy = "start the server, and give the inventory a login that it accepts"
        return [node.finding(UNLISTED, "blocker", message, remedy)]
    return [node.finding("restore-replaces", "warning", message, text.choices(node.keep), kind="peers")]


def list_deletions(node: Restore) -> None:
    """Ask the server, just before it is replaced, what it has deleted since the backup."""
    if node.keep != RESTORED or not node.replications:
        return
    # Without the list, the documents are brought back after their deletions have arrived.
    with suppress(FleetError):
        listed = _request(node, "list_deletions", LIST_SECONDS, sequences=_sequences(node))
        node.deletions = json.dumps(listed["deleted"])


def follow_up(node: Restore) -> list[str]:
    """Bring the replications in step. Raises FleetError if they are not, unless the operator has accepted that."""
    restored_at = (node.result or node.found)["stopped_at"] or 0.0
    records = _records(node)
    known = replications.merged(records)
    # Applying the choice again would bring back what clients have deleted since. The printed command for that accepts nothing.
    is_retry = not node.result and "restore-replaces" in node.accept
    if node.keep:
        if not is_retry or not _is_settled(node, restored_at):
            _resync(node, node.keep, restored_at)
    elif SKIPPED in node.accept:
        node.next_steps += [text.CHOOSE_NOW]
    elif not records or replications.may_have_any(known) or known["internal_count"]:
        _follow_up_unasked(node, restored_at)
    return [text.CHANGES_READERS]


def _predict(node: Restore, restored_at: float) -> Result:
    try:
        return _request(node, "resync", replications.SURVEY_SECONDS, is_dry=True, restored_at=restored_at)
    except FleetError as error:
        raise text.not_in_step(node.keep, error) from error


def _is_settled(node: Restore, restored_at: float) -> bool:
    """Return whether an earlier run has left nothing to do. Raises FleetError for documents that it has not kept."""
    path = f"{node.state_dir}/{OUTCOME}"
    outcome = {}
    if node.host.exists(path):
        outcome = node.host.read_json(path)
    if outcome.get("restored_at") != restored_at:
        return not _predict(node, restored_at)["changed"]
    if outcome["left"] and node.keep == RESTORED:
        _require_complete(node, outcome["left"])
        return True
    return bool(outcome["has_ended"] and not outcome["left"])


def _follow_up_unasked(node: Restore, restored_at: float) -> None:
    """Restart the jobs between the server's own databases, which need no choice. Any other does."""
    if _is_settled(node, restored_at):
        return
    survey = _predict(node, restored_at)["survey"]
    if replications.may_have_any(replications.merged([survey, *_records(node)])):
        problem = "The server is restored, but its replications can skip documents, or repeat deletions"
        raise FleetError(problem, remedy=f"{text.AGAIN} within a day, and add {text.CHOICES}", reason=SKIPPED)
    _resync(node, "newer", restored_at)


def _require_complete(node: Restore, left: list[str]) -> None:
    if left and INCOMPLETE not in node.accept:
        problem = f"The server is restored, but not in step with its peers. {' '.join(left).rstrip('.')}"
        raise FleetError(problem, remedy=f"do that; or add {INCOMPLETE} to fleet_accept", reason=INCOMPLETE)
    node.next_steps += left


def _resync(node: Restore, keep: str, restored_at: float) -> None:
    deleted = json.loads(node.deletions) if node.deletions else {"documents": {}, "complete": False}
    sequences = _sequences(node)
    arguments: Facts = {"keep": keep, "restored_at": restored_at, "sequences": sequences}
    path = f"{node.state_dir}/{OUTCOME}"
    if node.result:  # the run may be killed while it waits for the jobs
        node.host.write_json(path, {"restored_at": restored_at, "has_ended": False, "left": []})
    try:
        result = _request(node, "resync", WAIT_SECONDS, deleted=deleted["documents"], **arguments)
    except FleetError as error:
        if error.facts.get("reason") != "credentials":  # any other error may follow some writes
            node.entered = True
        raise text.not_in_step(node.keep, error) from error
    if result["changed"]:
        node.entered = True
        node.notes += text.done(result)

    known = replications.merged([result["survey"], *_records(node)])
    how_to_repeat = "" if node.is_undo else repetition.how_to_repeat_restore_at(restored_at)
    left = text.problems(result, bool(sequences), how_to_repeat)
    if node.keep:
        command = text.peer_command(_addresses(node), known["peer_ids"], mark_of(restored_at))
        # A job that was created after the backup has left a trace only on the replaced server.
        node.next_steps += text.for_peers(known, command, is_certain=bool(node.replications) and not known["unchecked"])
    if keep == RESTORED and known["databases"]:
        again = {"fleet_backup_name": node.found["name"], "fleet_restore_keep": keep}  # it replaces nothing
        if node.is_undo and UNLISTED in node.accept:
            node.next_steps += [text.NOT_IN_UNDO]
        elif not sequences:
            left.append(text.NOT_IN_UNDO if node.is_undo else text.no_sequences(node.found["path"]))
        elif deleted["complete"] or result["is_repeat"]:
            node.next_steps += [node.next_command(text.REPEAT_IF_MISSING, **again)]
        else:
            node.next_steps += [text.UNLISTED, node.next_command(text.REPEAT, **again)]
            if UNLISTED not in node.accept:
                left.append(text.AWAITS_DELETIONS)
    node.host.write_json(path, {"restored_at": restored_at, "has_ended": True, "left": left})
    _require_complete(node, left)


def _addresses(node: Restore) -> list[Facts]:
    """Return the addresses at which a peer may reach the server. The inventory's comes first."""
    connection = restored_members.connection(node, node.server)
    hosts = [connection["host"]]
    for member, found in node.found_by_member.items():
        hosts += [member, node.host.hostvars[member].get("ansible_host") or member, found["manifest"]["hostname"]]
    shared = {"port": int(connection["port"]), "ssl": flag(connection.get("ssl", False))}
    return [{"host": str(host), **shared} for host in dict.fromkeys(hosts)]
