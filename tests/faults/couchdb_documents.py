# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Writes, deletes and reads the documents of a CouchDB database."""

from __future__ import annotations

import base64
import json
from contextlib import closing
from http.client import HTTPConnection
from urllib.parse import quote, urlencode

from dbfleet_lab.clients.couchdb_api import Couch


def names(couch: Couch, database: str) -> set[str]:
    return {row["id"] for row in couch.get(database, "_all_docs")["rows"]}


def write(couch: Couch, database: str, prefix: str, count: int) -> set[str]:
    written = {f"{prefix}{number}" for number in range(count)}
    couch.post(database, "_bulk_docs", body={"docs": [{"_id": name} for name in written]})
    return written


def delete(couch: Couch, database: str, prefix: str) -> None:
    rows = [row for row in couch.get(database, "_all_docs")["rows"] if row["id"].startswith(prefix)]
    tombstones = [{"_id": row["id"], "_rev": row["value"]["rev"], "_deleted": True} for row in rows]
    couch.post(database, "_bulk_docs", body={"docs": tombstones})


def request(couch, method, path, body=None, **parameters):
    """Send a request with a query string, which the lab's client lacks."""
    url = "/" + "/".join(quote(part, safe="") for part in path) + "?" + urlencode(parameters)
    login = base64.b64encode(":".join(couch.credentials).encode()).decode()
    headers = {"Content-Type": "application/json", "Accept": "application/json", "Authorization": f"Basic {login}"}
    content = None if body is None else json.dumps(body).encode()
    with closing(HTTPConnection(couch.address, couch.port, timeout=60)) as connection:
        connection.request(method, url, content, headers)
        response = connection.getresponse()
        assert response.status < 300, response.read()
        return json.load(response)


def database_state(couch, database):
    """Return every leaf revision with its content, and the database's settings."""
    changes = request(couch, "GET", [database, "_changes"], style="all_docs")["results"]
    leaves = sorted((row["id"], change["rev"]) for row in changes for change in row["changes"])
    wanted = [{"id": name, "rev": revision} for name, revision in leaves]
    found = request(couch, "POST", [database, "_bulk_get"], {"docs": wanted}, attachments="true", revs="true")
    info = couch.get(database)
    settings = [couch.get(database, setting) for setting in ("_security", "_revs_limit")]
    return found["results"], settings, info["cluster"]["q"], info["props"]
