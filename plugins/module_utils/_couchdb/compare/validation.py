# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Exempts the replicating user from the source's validate_doc_update functions while a replication runs.

Once such a function has arrived, it rejects stored documents: it sees the administrator instead of their author, or
enforces a rule that is newer than they are. So its design document gets a temporary winning revision on a branch of
its own, which lets this user pass. The real revisions replicate beneath it, and views stay available.

Only the target is written to. Other users are still validated, unless a function is not plain JavaScript: that one is
suspended for everyone. A marker in the revision lets any later run remove it, and restore() fails if one remains.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import re
import uuid

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, name_list
from ..._version_rules.couchdb import CLUSTERED_PURGE
from ..api.api import url_path
from ..api.client import Client  # noqa: F401
from ..api.database_api import ALL_REPLICAS, document_path
from ..api.names import BUILT_IN
from ..api.pair import DatabaseNames  # noqa: F401
from .metadata import sequence_number

FUNCTION = "validate_doc_update"
ACTIVE = "dbf1ee7dbf1ee7a1"
"""How the hash of the temporary revision begins."""
REMOVED = "dbf1ee7dbf1ee7de"
"""How the hash of its tombstone begins."""
INLINE_BYTES = 8 * 1024 * 1024
"""The most attachments that are requested within a document. The server needs many times their size in memory."""
REMOVAL_ATTEMPTS = 3
LEAD = 1000
"""Generations by which the temporary revision is ahead, so that it wins against updates during the replication."""
SUSPENDED = "dbfleet_suspended_validation"
"""The member of a design document that holds a function into which no exemption can be inserted."""
EXEMPTION = u" /* dbfleet */ if (arguments[2].name === {0}) return; "
"""The statement that lets one user pass. The third argument of a validation function is the user."""
INSERTED = re.compile(r" /\* dbfleet \*/ if \(arguments\[2\]\.name === .*?\) return; ")
"""Matches EXEMPTION for any user."""
HEADER = re.compile(r"(?:\s|\(|//[^\n]*\n|/\*(?:(?!\*/).)*\*/)*function\b[^(]*\([^)]*\)\s*\{", re.DOTALL)
"""Matches a JavaScript function up to its opening brace, after any white space, parentheses and comments."""


def exempt(source, target, databases, user):
    # type: (Client, Client, DatabaseNames, t.Optional[str]) -> bool
    """Write the temporary revisions that are not there yet, and return whether any is needed."""
    source_designs = source.designs(databases.source)
    target_designs = target.designs(databases.target)
    names = _validating_designs(source, databases.source, source_designs, target_designs)
    for name in names:
        if name in target_designs and ACTIVE in target_designs[name]["_rev"]:
            continue
        revision = _temporary_revision(source_designs.get(name, {}), target_designs.get(name, {}))
        if name in target_designs:
            originals = target.documents(databases.target, [name], "attachments")
        else:
            originals = _with_small_attachments(source, databases.source, source_designs[name])
        documents = [dict(_with_exemption(design, user), _rev=revision) for design in originals.values()]
        # If the target rejects this revision, it rejects the real one too, and the replication reports that.
        target.request("POST", url_path(databases.target, "_bulk_docs"), {"docs": documents, "new_edits": False})
    return bool(names)


def _with_small_attachments(source, database, design):
    # type: (Client, str, dict[str, t.Any]) -> dict[str, dict[str, t.Any]]
    """Return a design document by its id. Large attachments are left out, and arrive with the real revision."""
    name = design["_id"]
    stubs = design.get("_attachments", {}).values()
    if sum(stub["length"] for stub in stubs) <= INLINE_BYTES:
        return source.documents(database, [name], "attachments")
    return {name: dict(design, _attachments={})}


def _validating_designs(source, source_database, source_designs, target_designs):
    # type: (Client, str, dict[str, t.Any], dict[str, t.Any]) -> list[str]
    """Return the ids of the design documents with a validation function that the source has, or once had.

    Functions that only the target ever had stay in force, and so do the servers' own.
    """
    in_target = {name: [design["_rev"]] for name, design in target_designs.items() if FUNCTION in design}
    replicated_earlier = set(in_target) - set(source.unknown(source_database, in_target))
    in_source = {name for name, design in source_designs.items() if FUNCTION in design}
    return sorted((replicated_earlier | in_source) - set(BUILT_IN.values()))


def _temporary_revision(source_design, target_design):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> str
    """Return a new revision id that wins against a design document on both sides. A side that lacks it has {}."""
    latest = max(sequence_number(source_design.get("_rev")), sequence_number(target_design.get("_rev")))
    return "{0}-{1}{2}".format(latest + LEAD, ACTIVE, uuid.uuid4().hex[:16])


def _with_exemption(design, user):
    # type: (dict[str, t.Any], t.Optional[str]) -> dict[str, t.Any]
    """Return a design document whose validation returns early for one user, or is suspended if that is impossible."""
    design = dict(design)
    code = u"{0}".format(design.pop(FUNCTION, ""))
    header = HEADER.match(code)
    if header:
        exemption = EXEMPTION.format(json.dumps(user or None))
        design[FUNCTION] = header.group(0) + exemption + code[header.end() :]
    elif code:
        design[SUSPENDED] = code
    return design


def _without_exemption(design):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    """Return a design document as it was before _with_exemption()."""
    design = dict(design)
    if SUSPENDED in design:
        suspended = design.pop(SUSPENDED)
        design.setdefault(FUNCTION, suspended)
    elif INSERTED.search(u"{0}".format(design.get(FUNCTION))):
        design[FUNCTION] = INSERTED.sub("", design[FUNCTION])
    return design


def restore(target, database, purge, check_mode):
    # type: (Client, str, bool, bool) -> bool
    """Remove every exemption, and return whether there was any.

    purge also removes the tombstones. A database in use must keep them for the clients that replicate from it.
    """
    exempting = _exempting_revisions(target, database)
    if not exempting:
        return False
    if check_mode:
        return True
    for _attempt in range(REMOVAL_ATTEMPTS):
        for leaf in exempting:
            if ACTIVE in leaf["_rev"]:
                _delete_temporary_revision(target, database, leaf, purge)
            else:  # a client has edited the temporary revision
                target.write(database, [_without_exemption(leaf)])
        exempting = _exempting_revisions(target, database)
        if not exempting:
            return True
    names = sorted({leaf["_id"] for leaf in exempting})
    problem = "{0} still exempts the administrator from validation in {1}".format(
        target.address(database), name_list(names)
    )
    raise FleetError(problem, remedy="check the target's log, and run again", reason="server")


def _exempting_revisions(target, database):
    # type: (Client, str) -> list[dict[str, t.Any]]
    """Return the live revisions of design documents that hold an exemption. A missing database has none."""
    try:
        designs = target.designs(database)
    except FleetError as error:
        if error.facts["reason"] != "not-found":
            raise
        return []
    exempting = []
    for name, design in designs.items():
        if design.get("language") == "query":  # a Mango index
            continue
        # A revision that loses now would win once the others are deleted.
        for leaf in _live_leaves(target, database, name):
            if ACTIVE in leaf["_rev"] or leaf != _without_exemption(leaf):
                exempting.append(leaf)
    return exempting


def _live_leaves(target, database, name):
    # type: (Client, str, str) -> list[dict[str, t.Any]]
    """Return a document's leaf revisions on all replicas, without the deleted ones."""
    rows = target.find(document_path(database, name) + "?open_revs=all&r={0}".format(ALL_REPLICAS)) or []
    return [row["ok"] for row in rows if "ok" in row and not row["ok"].get("_deleted")]


def _delete_temporary_revision(target, database, leaf, purge):
    # type: (Client, str, dict[str, t.Any], bool) -> None
    """End the branch of a temporary revision with a tombstone, whose hash begins with REMOVED."""
    generation = sequence_number(leaf["_rev"]) + 1
    leaf_hash = leaf["_rev"].partition("-")[2]
    tombstone_hash = leaf_hash.replace(ACTIVE, REMOVED)
    history = {"start": generation, "ids": [tombstone_hash, leaf_hash]}
    target.write(database, [{"_id": leaf["_id"], "_deleted": True, "_revisions": history}], new_edits=False)
    if not purge or not CLUSTERED_PURGE.applies_to(target.api()):
        return
    # A database with several replicas keeps the tombstone, without which a lagging one could bring the revision back.
    if target.database(database)["cluster"]["n"] == 1:
        tombstone = "{0}-{1}".format(generation, tombstone_hash)
        target.request("POST", url_path(database, "_purge"), {leaf["_id"]: [tombstone]})
