# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Print the contents of one cluster node as JSON, queried without any code of the collection.

Arguments: its address, and the number of connected members to wait for first.
"""

from __future__ import annotations

import json
import sys
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests" / "lab"))

from dbfleet_lab.clients.couchdb_api import Couch
from dbfleet_lab.datasets.couch_fixture import ADMIN
from dbfleet_lab.shell import wait_until

# The server logs changes of other databases to this one asynchronously, and rewrites this document on upgrade.
OWN = ("_global_changes", "_design/_auth")


def holdings(couch: Couch) -> dict[str, Any]:
    """Return the node's membership, and each database's security object and document revisions.

    The changes feed is read from the node's own replicas and includes deletions.
    """
    return {
        "members": list(couch.members()),
        "databases": {
            name: {
                "security": couch.get(name, "_security"),
                "documents": {
                    row["id"]: row["changes"] for row in couch.get(name, "_changes")["results"] if row["id"] not in OWN
                },
            }
            for name in couch.get("_all_dbs")
            if name not in OWN
        },
    }


if __name__ == "__main__":
    node = Couch(sys.argv[1], ADMIN)
    wait_until(f"{sys.argv[2]} members are connected", lambda: len(node.members()[0]) == int(sys.argv[2]))
    print(json.dumps(holdings(node)))
