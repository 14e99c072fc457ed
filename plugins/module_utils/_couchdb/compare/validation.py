# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Exempts the replicating user from the source's validate_doc_update functions while a replication runs.

Once such a function has arrived, it rejects stored documents: it sees the administrator instead of their author, or enforces a
rule that is newer than they are. So its design document gets a temporary winning revision on a branch of its own, which lets this
user pass. The real revisions replicate beneath it, and views stay available. A marker in the revision lets any later run remove it.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import re
import uuid

from ..._errors import FleetError, name_list
from ..api.api import url_path
from ..api.database_api import ALL_REPLICAS, document_path
from ..api.names import BUILT_IN
from .metadata import CLUSTERED_PURGE, sequence_number

try:
    from typing import Any, Dict, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

FUNCTION = "validate_doc_update"
ACTIVE, REMOVED = "dbf1ee7dbf1ee7a1", "dbf1ee7dbf1ee7de"
"""How the hashes of the temporary revision and of its tombstone begin."""
REMOVAL_ATTEMPTS = 3
LEAD = 1000
"""Generations by which the temporary revision is ahead, so that it wins against updates during the replication."""
SUSPENDED = "dbfleet_suspended_validation"
"""Holds a function into which no exemption can be inserted."""
EXEMPTION = u" /* dbfleet */ if (arguments[2].name === {0}) return; "
INSERTED = re.compile(r" /\* dbfleet \*/ if \(arguments\[2\]\.name === .*?\) return; ")
HEADER = re.compile(r"(?:\s|\(|//[^\n]*\n|/\*(?:(?!\*/).)*\*/)*function\b[^(]*\([^)]*\)\s*\{", re.DOTALL)


def exempt(source, target, databases, user):
    # type: (Any, Any, Tuple[str, str], Optional[str]) -> bool
    """Write the temporary revisions, and return whether any is needed. Functions that only the target ever had stay in force."""
    old, new = source.designs(databases[0]), target.designs(databases[1])
    present = {name: [body["_rev"]] for name, body in new.items() if FUNCTION in body}
    names = set(present) - set(source.unknown(databases[0], present)) | {
        name for name, body in old.items() if FUNCTION in body
    }
    names -= set(BUILT_IN.values())
    for name in sorted(names):
        if name in new and ACTIVE in new[name]["_rev"]:
            continue
        client, database = (target, databases[1]) if name in new else (source, databases[0])
        generation = LEAD + max(sequence_number(designs.get(name, {}).get("_rev")) for designs in (old, new))
        revision = "{0}-{1}{2}".format(generation, ACTIVE, uuid.uuid4().hex[:16])
        bodies = [
            dict(exempted(body, user), _rev=revision)
            for body in client.documents(database, [name], "attachments").values()
        ]
        # If the target rejects this revision, it rejects the real one too, and the replication reports that.
        target.request("POST", url_path(databases[1], "_bulk_docs"), {"docs": bodies, "new_edits": False})
    return bool(names)


def exempted(design, user):
    # type: (Dict[str, Any], Optional[str]) -> Dict[str, Any]
    """Return a design document whose validation returns early for one user. A function that is not plain JavaScript is suspended."""
    design = dict(design)
    code = u"{0}".format(design.pop(FUNCTION, ""))
    header = HEADER.match(code)
    if header:
        design[FUNCTION] = header.group(0) + EXEMPTION.format(json.dumps(user or None)) + code[header.end() :]
    elif code:
        design[SUSPENDED] = code
    return design


def _without_exemption(design):
    # type: (Dict[str, Any]) -> Dict[str, Any]
    design = dict(design)
    if SUSPENDED in design:
        design.setdefault(FUNCTION, design.pop(SUSPENDED))
    elif INSERTED.search(u"{0}".format(design.get(FUNCTION))):
        design[FUNCTION] = INSERTED.sub("", design[FUNCTION])
    return design


def restore(target, database, purge, check_mode):
    # type: (Any, str, bool, bool) -> bool
    """Remove every exemption, and return whether there was any.

    purge also removes the tombstones. A database in use must keep them for the clients that replicate from it.
    """
    exempting = _exempting_revisions(target, database)
    if check_mode or not exempting:
        return bool(exempting)
    for _attempt in range(REMOVAL_ATTEMPTS):
        for leaf in exempting:
            if ACTIVE in leaf["_rev"]:
                _delete(target, database, leaf, purge)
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
    # type: (Any, str) -> List[Dict[str, Any]]
    """Return the live revisions of design documents that hold an exemption."""
    try:
        names = [name for name, body in target.designs(database).items() if body.get("language") != "query"]
    except FleetError as error:
        if error.facts["reason"] != "not-found":
            raise
        return []
    exempting = []
    for name in names:
        for leaf in _leaves(target, database, name):
            if ACTIVE in leaf["_rev"] or leaf != _without_exemption(leaf):
                exempting.append(leaf)
    return exempting


def _leaves(target, database, name):
    # type: (Any, str, str) -> List[Dict[str, Any]]
    """Return the live revisions on all replicas. One that loses now would win once the others are deleted."""
    rows = target.find(document_path(database, name) + "?open_revs=all&r={0}".format(ALL_REPLICAS)) or []
    return [row["ok"] for row in rows if "ok" in row and not row["ok"].get("_deleted")]


def _delete(target, database, leaf, purge):
    # type: (Any, str, Dict[str, Any], bool) -> None
    """A replicated database keeps the tombstone, without which a lagging replica could bring the revision back."""
    generation, parent = sequence_number(leaf["_rev"]) + 1, leaf["_rev"].partition("-")[2]
    child = parent.replace(ACTIVE, REMOVED)
    target.write(
        database,
        [{"_id": leaf["_id"], "_deleted": True, "_revisions": {"start": generation, "ids": [child, parent]}}],
        False,
    )
    if purge and target.api() >= CLUSTERED_PURGE and target.database(database)["cluster"]["n"] == 1:
        target.request("POST", url_path(database, "_purge"), {leaf["_id"]: ["{0}-{1}".format(generation, child)]})
