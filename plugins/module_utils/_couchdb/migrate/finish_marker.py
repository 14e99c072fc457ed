# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The _local document that marks a target database as the result of a finished migration.

The applications own such a database, and its source is obsolete: a further copy would also apply whatever was done to
retire the source, such as deleting its documents. So the modules do not write to it from that source without force.

The marker is in the database, so it outlasts the old cluster's state file, and goes when the database is deleted.
Migrations that 0.7.0 or earlier finished have none. The database's members can read it, so it has only:

sources     hashes of the source database with its server's URLs and uuid
source_seq  the source's sequence at the last verification
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ansible.module_utils.common.text.converters import to_text

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..api.api import url_path
from ..api.client import Client  # noqa: F401
from ..api.names import FINISH_MARKER
from ..api.pair import DatabaseNames  # noqa: F401
from ..compare.view_digest import hashed

FORCE = {"type": "bool", "default": False}
"""The option force of the modules that write to a target database."""


def read(client, database):
    # type: (Client, str) -> t.Optional[dict[str, t.Any]]
    """Return a database's marker, or None."""
    document = client.document(database, FINISH_MARKER)
    if not document:
        return None
    return {"sources": document.get("sources", []), "source_seq": document.get("source_seq", 0)}


def source_ids(urls, uuid, database):
    # type: (list[str], t.Optional[str], str) -> list[int]
    """Return the hashes by which a marker names a source database. CouchDB 2.0 to 2.2 report no uuid."""
    servers = set(urls)
    if uuid:
        servers.add(uuid)
    return sorted(hashed([to_text(server), to_text(database)]) for server in servers)


def names_source(marker, ids):
    # type: (t.Optional[dict[str, t.Any]], list[int]) -> bool
    """Return whether a marker exists, and is about the source with these ids."""
    if not marker:
        return False
    return any(source_id in marker["sources"] for source_id in ids)


def write(source, target, databases, former_urls, source_seq, check_mode):
    # type: (Client, Client, DatabaseNames, list[str], t.Any, bool) -> bool
    """Mark the target database if it exists, and return whether that changes it."""
    ids = source_ids([source.url] + former_urls, source.welcome().get("uuid"), databases.source)
    marker = {"sources": ids, "source_seq": source_seq}
    if read(target, databases.target) == marker or target.find(url_path(databases.target)) is None:
        return False
    if not check_mode:
        document = dict(target.document(databases.target, FINISH_MARKER) or {}, _id=FINISH_MARKER, **marker)
        target.write(databases.target, [document])
    return True


def require_unfinished(source, target, databases):
    # type: (Client, Client, DatabaseNames) -> None
    """Fail if the migration of this source database into the target has finished."""
    marker = read(target, databases.target)
    if not marker:
        return
    if names_source(marker, source_ids([source.url], source.welcome().get("uuid"), databases.source)):
        raise FleetError(
            "The migration into {0} has finished, and a further copy can overwrite or delete the applications' data".format(
                target.address(databases.target)
            ),
            remedy="leave the database out, or set force=true to copy from the old cluster again",
            reason="finished",
        )
