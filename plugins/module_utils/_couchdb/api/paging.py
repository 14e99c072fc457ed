# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads a database's documents in pages: neither the node's HTTP client nor the server's /_node can stream."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json

from ... import _annotations as t  # noqa: F401
from .api import (
    Api,  # noqa: F401
    url_path,
    url_value,
)


def documents(client, database, page=2000):
    # type: (Api, str, int) -> t.Iterator[dict[str, t.Any]]
    """Yield the live documents of a database. page is their number per request."""
    return read_pages(lambda path: client.request("GET", path), url_path(database), page)


def read_pages(fetch, database_path, page):
    # type: (t.Callable[[str], t.Any], str, int) -> t.Iterator[dict[str, t.Any]]
    """Yield the live documents of the database at a path. fetch returns the JSON at a path."""
    # The additional row is where the next page starts.
    first_page = "{0}/_all_docs?include_docs=true&limit={1}".format(database_path, page + 1)
    path = first_page
    while True:
        rows = fetch(path)["rows"]
        for row in rows[:page]:
            if row.get("doc"):
                yield row["doc"]
        if len(rows) <= page:
            return
        path = first_page + "&startkey=" + url_value(json.dumps(rows[page]["id"]))
