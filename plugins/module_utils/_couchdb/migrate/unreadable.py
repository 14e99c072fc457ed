# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the documents that stop a replication because the source cannot read them. The replicator's error does not name them."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import itertools

from ..._errors import FleetError
from ..api.api import url_path
from ..api.changes import follow
from ..api.database_api import document_path
from ..api.long_ids import RETRIES, is_long

try:
    from typing import Any, Iterator, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SEARCHED = 20000
"""The replicator follows the changes feed, so it stalls on one of the first documents that the target lacks."""
SHOWN = 5


def find(source, target, databases):
    # type: (Any, Any, Tuple[str, str]) -> List[str]
    """Return the first ids of documents that the target lacks and of which the source cannot read a revision or an attachment."""
    lacking = itertools.islice(_lacking(source, target, databases), SEARCHED)
    found = (
        name for name, leaves in lacking if not all(_is_readable(source, databases[0], name, leaf) for leaf in leaves)
    )
    return list(itertools.islice(found, SHOWN))


def _lacking(source, target, databases):
    # type: (Any, Any, Tuple[str, str]) -> Iterator[Tuple[str, List[str]]]
    for rows, _sequence in follow(source, databases[0], 0, RETRIES):
        leaves = {row["id"]: [change["rev"] for change in row["changes"]] for row in rows if not is_long(row["id"])}
        for name in sorted(target.unknown(databases[1], leaves)):
            yield name, leaves[name]


def _is_readable(source, database, name, revision):
    # type: (Any, str, str, str) -> bool
    query = "?rev=" + url_path(revision)[1:]
    try:
        for attachment in source.request("GET", document_path(database, name) + query).get("_attachments", {}):
            for _chunk in source.chunks(document_path(database, name, attachment) + query):
                pass
    except FleetError:
        source.database(database)  # raises if the fault is not the document's
        return False
    return True
