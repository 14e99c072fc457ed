# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Copies documents whose ids do not fit into a URL. The replicator stalls on them unless the target has them."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ... import _annotations as t  # noqa: F401
from ..._version_rules.couchdb import BULK_GET
from .api import url_path
from .changes import follow
from .database_api import DatabaseApi  # noqa: F401
from .pair import DatabaseNames  # noqa: F401

LONGEST = 1000
"""Escaped bytes that every version accepts. The limit is the server's receive buffer, usually 8 KiB."""
RETRIES = 2
"""How often an interrupted changes feed is resumed."""


def is_long(name):
    # type: (str) -> bool
    """Return whether a name may be too long for a URL."""
    return len(url_path(name)) > LONGEST


def copy(source, target, databases):
    # type: (DatabaseApi, DatabaseApi, DatabaseNames) -> int
    """Copy the documents with long ids of which the target lacks a leaf revision, and return their number."""
    if not BULK_GET.applies_to(source.api()):
        return 0
    leaves = {}  # type: dict[str, list[str]]
    for rows, _sequence in follow(source, databases.source, since=0, retries=RETRIES):
        for row in rows:
            if is_long(row["id"]):
                leaves[row["id"]] = [change["rev"] for change in row["changes"]]
    missing = target.unknown(databases.target, leaves)
    for name in missing:
        documents = _read_revisions(source, databases.source, name, leaves[name])
        target.write(databases.target, documents, new_edits=False)
    return len(missing)


def _read_revisions(client, database, name, revisions):
    # type: (DatabaseApi, str, str, list[str]) -> list[dict[str, t.Any]]
    """Return revisions of a document with their history and attachments, without those that the server cannot find."""
    path = url_path(database, "_bulk_get") + "?revs=true&attachments=true"
    response = client.request("POST", path, {"docs": [{"id": name, "rev": revision} for revision in revisions]})
    documents = []
    for result in response["results"]:
        documents += [entry["ok"] for entry in result["docs"] if "ok" in entry]
    return documents
