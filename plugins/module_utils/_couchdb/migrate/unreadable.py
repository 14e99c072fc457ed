# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the documents that stop a replication because the source cannot read them. The job's error names none."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import itertools

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..api.api import url_value
from ..api.changes import follow
from ..api.client import Client  # noqa: F401
from ..api.database_api import document_path
from ..api.long_ids import RETRIES, is_long
from ..api.pair import DatabaseNames  # noqa: F401

SEARCHED = 20000
"""The replicator follows the changes feed, so it stalls on one of the first documents that the target lacks."""
SHOWN = 5


def find(source, target, databases):
    # type: (Client, Client, DatabaseNames) -> list[str]
    """Return the first ids that the target lacks, and of which the source cannot read a revision or an attachment."""
    unreadable = []
    for name, leaves in itertools.islice(_lacking_documents(source, target, databases), SEARCHED):
        if all(_is_readable(source, databases.source, name, revision) for revision in leaves):
            continue
        unreadable.append(name)
        if len(unreadable) == SHOWN:
            break
    return unreadable


def _lacking_documents(source, target, databases):
    # type: (Client, Client, DatabaseNames) -> t.Iterator[tuple[str, list[str]]]
    """Yield the id and the leaf revisions of each document of which the target lacks one, except for long ids."""
    for rows, _sequence in follow(source, databases.source, since=0, retries=RETRIES):
        leaves = {}
        for row in rows:
            if not is_long(row["id"]):
                leaves[row["id"]] = [change["rev"] for change in row["changes"]]
        for name in sorted(target.unknown(databases.target, leaves)):
            yield name, leaves[name]


def _is_readable(source, database, name, revision):
    # type: (Client, str, str, str) -> bool
    """Return whether the source serves a revision and all of its attachments."""
    query = "?rev=" + url_value(revision)
    try:
        document = source.request("GET", document_path(database, name) + query)
        for attachment in document.get("_attachments", {}):
            for _chunk in source.chunks(document_path(database, name, attachment) + query):
                pass
    except FleetError:
        source.database(database)  # raises if the fault is not the document's
        return False
    return True
