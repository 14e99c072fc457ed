# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Copies documents whose ids do not fit into a URL. The replicator stalls on them unless the target already has them."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .api import url_path
from .changes import follow

try:
    from typing import Any, Dict, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

LONGEST = 1000
"""Escaped bytes that every version accepts. The limit is the server's receive buffer, usually 8 KiB."""
BULK_GET = (1, 7)
RETRIES = 2


def is_long(name):
    # type: (str) -> bool
    return len(url_path(name)) > LONGEST


def copy(source, target, databases):
    # type: (Any, Any, Tuple[str, str]) -> int
    """Copy the missing ones with history and attachments, and return how many there were."""
    if source.api() < BULK_GET:
        return 0
    leaves = {}  # type: Dict[str, List[str]]
    for rows, _sequence in follow(source, databases[0], 0, RETRIES):
        leaves.update({row["id"]: [change["rev"] for change in row["changes"]] for row in rows if is_long(row["id"])})
    missing = target.unknown(databases[1], leaves)
    for name in missing:
        wanted = {"docs": [{"id": name, "rev": revision} for revision in leaves[name]]}
        results = source.request("POST", url_path(databases[0], "_bulk_get") + "?revs=true&attachments=true", wanted)[
            "results"
        ]
        target.write(databases[1], [one["ok"] for result in results for one in result["docs"] if "ok" in one], False)
    return len(missing)
