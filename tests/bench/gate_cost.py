# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measure cloudant_sync on a growing real cluster: gate_cost.py REPEAT REPLICAS..., in ascending order.

Prints a JSON list with one entry per size. Each database has one range, three replicas and a few documents.
"""

from __future__ import annotations

import json
import statistics
import sys
import tempfile
from pathlib import Path
from typing import Any

from gate import ask

from dbfleet_lab.loopback import couchdb
from dbfleet_lab.loopback.couchdb import HOST, PASSWORD, USER, Server

HOLDERS = 3
DOCUMENTS = [{"number": number} for number in range(5)]


def check_sync(cluster: list[Server]) -> dict[str, Any]:
    """Run the sync check for the last node."""
    nodes = [{"host": HOST, "port": member.port} for member in cluster]
    return ask(nodes, node=cluster[-1].name, username=USER, password=PASSWORD, wait=60)


def fill(cluster: list[Server], databases: range) -> None:
    """Create databases and wait until the cluster is idle."""
    first = cluster[0]
    for number in databases:
        first.put(f"/bench-{number}?q=1&n={HOLDERS}")
        first.post(f"/bench-{number}/_bulk_docs", {"docs": DOCUMENTS})
    if not check_sync(cluster)["in_sync"]:
        sys.exit("error: the replicas of an idle cluster did not synchronize")


def measure(cluster: list[Server], repeat: int, databases: int) -> dict[str, Any]:
    """Return the medians of several checks."""
    found = [check_sync(cluster) for _turn in range(repeat)]
    return {
        "copies": databases * HOLDERS,
        "databases": databases,
        **{name: statistics.median(each[name] for each in found) for name in ("requests", "seconds", "cpu_seconds")},
    }


def main(repeat: int, copies: list[int]) -> None:
    sizes = [max(1, round(number / HOLDERS)) for number in copies]
    results = []
    config = {"couchdb": {"max_dbs_open": sizes[-1] + 100}}
    with (
        tempfile.TemporaryDirectory() as directory,
        couchdb.cluster(Path(directory), HOLDERS, config=config) as cluster,
    ):
        for name in couchdb.SYSTEM_DATABASES:
            cluster[0].delete(f"/{name}")
        for there, databases in zip([0, *sizes], sizes, strict=False):
            fill(cluster, range(there, databases))
            results.append(measure(cluster, repeat, databases))
    print(json.dumps(results))


if __name__ == "__main__":
    main(int(sys.argv[1]), [int(word) for word in sys.argv[2:]])
