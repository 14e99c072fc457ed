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

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api import url_path
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.metadata import CLUSTERED_PURGE, sequence_number
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.names import BUILT_IN
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError

try:
    from typing import Any, Dict, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

FUNCTION = "validate_doc_update"
ACTIVE, REMOVED = "dbf1ee7dbf1ee7a1", "dbf1ee7dbf1ee7de"
"""How the hashes of the temporary revision and of its tombstone begin."""
LEAD = 1000
"""Generations by which the temporary revision is ahead, so that it wins against updates during the replication."""
HEADER = re.compile(r"(?:\s|\(|//[^\n]*\n|/\*(?:(?!\*/).)*\*/)*function\b[^(]*\([^)]*\)\s*\{", re.DOTALL)


def exempt(source, target, databases, user):
    # type: (Any, Any, Tuple[str, str], Optional[str]) -> bool
    """Write the temporary revisions, and return whether any is needed. Functions that only the target ever had stay in force."""
    old, new = source.designs(databases[0]), target.designs(databases[1])
    present = {name: [body["_rev"]] for name, body in new.items() if FUNCTION in body}
    names = set(present) - set(source.unknown(databases[0], present)) | {name for name, body in old.items() if FUNCTION in body}
    names -= set(BUILT_IN.values())
    for name in sorted(names):
        if name in new and ACTIVE in new[name]["_rev"]:
            continue
        client, database = (target, databases[1]) if name in new else (source, databases[0])
        generation = LEAD + max(sequence_number(designs.get(name, {}).get("_rev")) for designs in (old, new))
        revision = "{0}-{1}{2}".format(generation, ACTIVE, uuid.uuid4().hex[:16])
        bodies = [dict(exempted(body, user), _rev=revision) for body in client.documents(database, [name], "attachments").values()]
        # If the target rejects this revision, it rejects the real one too, and the replication reports that.
        target.request("POST", url_path(databases[1], "_bulk_docs"), {"docs": bodies, "new_edits": False})
    return bool(names)


def exempted(design, user):
    # type: (Dict[str, Any], Optional[str]) -> Dict[str, Any]
    """Return a design document whose validation returns early for one user. A function that is not plain JavaScript is left out."""
    design = dict(design)
    code = u"{0}".format(design.pop(FUNCTION, ""))
    header = HEADER.match(code)
    if header:
        design[FUNCTION] = u"{0} if (arguments[2].name === {1}) return; {2}".format(
            header.group(0), json.dumps(user or None), code[header.end() :]
        )
    return design


def restore(target, database, purge, check_mode):
    # type: (Any, str, bool, bool) -> bool
    """Delete the temporary revisions, and return whether there were any.

    purge also removes their tombstones. A database in use must keep them for the clients that replicate from it.
    """
    try:
        active = {name: body["_rev"] for name, body in target.designs(database).items() if ACTIVE in body["_rev"]}
    except FleetError as error:
        if error.facts["reason"] != "not-found":
            raise
        return False
    for name, revision in () if check_mode else active.items():
        generation, parent = sequence_number(revision) + 1, revision.partition("-")[2]
        child = parent.replace(ACTIVE, REMOVED)
        target.write(database, [{"_id": name, "_deleted": True, "_revisions": {"start": generation, "ids": [child, parent]}}], False)
        if purge and target.api() >= CLUSTERED_PURGE:
            target.request("POST", url_path(database, "_purge"), {name: ["{0}-{1}".format(generation, child)]})
    return bool(active)
