# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads a database's documents on the node, whose HTTP client cannot stream."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json

from .api import url_path, url_value

try:
    from typing import Any, Dict, Iterator  # noqa: F401 (read by type comments)

    from .api import Api  # noqa: F401
except ImportError:  # Python 2.7 on the node has no typing
    pass


def documents(client, database, page=2000):
    # type: (Api, str, int) -> Iterator[Dict[str, Any]]
    """Yield the live documents of a database. page is their number per request."""
    # The additional row is where the next page starts.
    first_page = "{0}?include_docs=true&limit={1}".format(url_path(database, "_all_docs"), page + 1)
    path = first_page
    while True:
        rows = client.request("GET", path)["rows"]
        for row in rows[:page]:
            if row.get("doc"):
                yield row["doc"]
        if len(rows) <= page:
            return
        path = first_page + "&startkey=" + url_value(json.dumps(rows[page]["id"]))
