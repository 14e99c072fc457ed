# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The document in the target's _replicator that defines a replication job."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import base64

from ansible.module_utils.common.text.converters import to_bytes, to_native, to_text

from ... import _annotations as t
from ..api import pair
from ..api.client import Client  # noqa: F401
from ..api.names import document_name

Document = t.Dict[str, t.Any]

REFUSED_BEFORE = "refused_before"
"""The member of our document that stores how many documents the target had rejected before this job."""


def wanted(source, target, params):
    # type: (Client, Client, dict[str, t.Any]) -> Document
    """Return the document for the parameters of couchdb_replication."""
    databases = pair.databases(params)
    document = {
        "_id": document_name(source.url, databases.source, databases.target),
        "source": _endpoint(source.address(databases.source), params["source"]),
        "target": _endpoint(target.address(databases.target), params["target"]),
        "create_target": True,
        "continuous": params["continuous"],
    }
    since = params["since_seq"]
    if since is not None:
        # The value is passed on unchanged, and CouchDB 1 accepts only numbers.
        document["since_seq"] = int(since) if since.isdigit() else since
    return document


def _endpoint(url, server):
    # type: (str, dict[str, t.Any]) -> dict[str, t.Any]
    """Return the source or target of a document, with the credentials in a server's options."""
    if not server["username"]:
        return {"url": url}
    login = to_text(server["username"]) + u":" + to_text(server["password"] or "")
    token = to_native(base64.b64encode(to_bytes(login)))
    # Every version accepts this header, and shows it only to administrators and the document's owner.
    return {"url": url, "headers": {"Authorization": "Basic " + token}}


def definition(document):
    # type: (Document) -> Document
    """Return a stored document without the server's members and our bookkeeping, for a comparison with wanted()."""
    members = {}
    for name, value in document.items():
        is_servers = name.startswith(("_", "owner")) and name != "_id"
        if not is_servers and name != REFUSED_BEFORE:
            members[name] = value
    return members


def meaning(document):
    # type: (Document) -> dict[str, t.Any]
    """Return what a document copies, from where and to where. That leaves out the credentials in its headers."""
    members = {name: document.get(name) for name in ("continuous", "since_seq", "filter", "selector", "doc_ids")}
    for side in ("source", "target"):
        endpoint = document.get(side)
        members[side] = endpoint.get("url") if isinstance(endpoint, dict) else endpoint
    return members
