# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Counts what a replication would bring to a target, without starting one. It only reads.

A row of the source's changes feed counts only if the target lacks one of its revisions, because the feed repeats rows
after a member has left the cluster. A revision that the target has purged, or dropped under its _revs_limit, counts too.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..api import pair
from ..api.api import url_path
from ..api.changes import follow
from ..api.client import Client  # noqa: F401
from ..api.database_api import IDS_PER_REQUEST
from ..api.names import BUILT_IN
from .compare_revisions import SHOWN

KINDS = ("writes", "deletions", "designs")


def count(params, connect, report):
    # type: (dict[str, t.Any], pair.Connect, pair.Report) -> dict[str, t.Any]
    """Return the result of couchdb_compare with the option source_since."""

    def count_database(options, _report):
        # type: (dict[str, t.Any], pair.Report) -> dict[str, t.Any]
        source = connect(options["source"])
        target = connect(options["target"])
        databases = pair.databases(options)
        since = _usable_sequence(source, databases.source, options["source_since"].get(databases.source, 0))
        found = {kind: {"documents": 0, "first": []} for kind in KINDS}  # type: dict[str, dict[str, t.Any]]
        for rows, _sequence in follow(source, databases.source, since, options["source"]["retries"]):
            for kind, name in _unreplicated(rows, target, databases):
                found[kind]["documents"] += 1
                if len(found[kind]["first"]) < SHOWN:
                    found[kind]["first"].append(name)
        return {"changed": False, "unreplicated": found}

    return pair.for_each(params, count_database, report)


def _usable_sequence(source, database, since):
    # type: (Client, str, t.Any) -> t.Any
    """Return the sequence, or 0 if the server rejects it, as it can for a database that was recreated."""
    try:
        source.pending(database, since)
    except FleetError as error:
        if "http_status" not in error.facts:
            raise
        return 0
    return since


def _unreplicated(rows, target, databases):
    # type: (list[dict[str, t.Any]], Client, pair.DatabaseNames) -> t.Iterator[tuple[str, str]]
    """Yield the kind and the id of each row that would change a document of the target."""
    leaves = {row["id"]: [change["rev"] for change in row["changes"]] for row in rows}
    leaves.pop(BUILT_IN.get(databases.source), None)
    deleted = {row["id"] for row in rows if row.get("deleted")}
    lacking = sorted(target.unknown(databases.target, leaves))
    for name in lacking:
        if name not in deleted:
            yield ("designs" if name.startswith("_design/") else "writes"), name
    for name in _live_ids(target, databases.target, [name for name in lacking if name in deleted]):
        yield "deletions", name


def _live_ids(client, database, names):
    # type: (Client, str, list[str]) -> t.Iterator[str]
    """Yield the ids that exist and are not deleted, without reading the documents."""
    for start in range(0, len(names), IDS_PER_REQUEST):
        keys = names[start : start + IDS_PER_REQUEST]
        for row in client.request("POST", url_path(database, "_all_docs"), {"keys": keys})["rows"]:
            if "value" in row and not row["value"].get("deleted"):
                yield row["id"]
