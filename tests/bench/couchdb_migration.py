# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Measure how the collection's CPU time and memory grow with the size of a CouchDB migration, on loopback and tmpfs.

tests/tools/python tests/bench/couchdb_migration.py [databases|documents] [--preload]
"""

from __future__ import annotations

import argparse
import json
import os
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

TESTS = Path(__file__).resolve().parents[1]
sys.path[:0] = [str(TESTS / "tools"), str(TESTS / "lab")]

import common  # noqa: E402  (the path above is needed first)
import venvs  # noqa: E402

from dbfleet_lab.couch_binaries import NEW, OLD  # noqa: E402
from dbfleet_lab.loopback import couchdb  # noqa: E402

SIZES = {"databases": [(100, 3), (1000, 3)], "documents": [(1, 20_000), (1, 200_000)]}
MAX_RATIO, MAX_MEGABYTES = 12, 150
CONFIG = {"couchdb": {"max_dbs_open": 5000}, "cluster": {"q": 1}}
# Copy, compare, finish, and a run with nothing to do. The imports are not counted: they would flatter the ratio.
WORKER = """
import json, resource, sys, time, types
from couch_migration import Migration
migration = Migration(*(types.SimpleNamespace(**server) for server in json.load(sys.stdin)))
cpu, wall = time.process_time(), time.monotonic()
for step, status in (("compare", "waiting"), ("finish", "done"), ("finish", "nothing")):
    run = migration.run(step, "db*", "documents-there")
    assert run.status == status, (run.findings, run.objection)
print(json.dumps([time.process_time() - cpu, time.monotonic() - wall, resource.getrusage(resource.RUSAGE_SELF).ru_maxrss / 1024]))
"""


def fill(server, databases, documents):
    """Every tenth database, starting with the first, gets a Mango index."""
    for number in range(databases):
        server.put(f"/db{number}")
        for start in range(0, documents, 5000):
            batch = [{"_id": f"{n:08}", "n": n} for n in range(start, min(start + 5000, documents))]
            server.post(f"/db{number}/_bulk_docs", {"docs": batch})
        if number % 10 == 0:
            server.post(f"/db{number}/_index", {"index": {"fields": ["n"]}})


def measure(collections, preload, databases, documents):
    with (
        tempfile.TemporaryDirectory(dir="/dev/shm") as first,
        tempfile.TemporaryDirectory(dir="/dev/shm") as second,
        couchdb.cluster(Path(first), 1, OLD, CONFIG) as (old,),
        couchdb.cluster(Path(second), 1, NEW, CONFIG) as (new,),
    ):
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda server: fill(server, databases, documents), [old, new] if preload else [old]))
        output = subprocess.check_output(
            [venvs.environment("units") / "bin" / "python", "-B", "-c", WORKER],
            input=json.dumps([{"port": one.port, "user": one.user, "password": one.password} for one in (old, new)]),
            env={"PYTHONPATH": os.pathsep.join(map(str, [collections, TESTS / "integration"])), "LC_ALL": "C.UTF-8"},
            text=True,
        )
    cpu, wall, memory = json.loads(output)
    print(
        f"databases {databases}, documents each {documents}: {cpu:.1f} s CPU, {wall:.0f} s, {memory:.0f} MB", flush=True
    )
    return cpu, memory


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("dimension", nargs="?", choices=SIZES)
    parser.add_argument(
        "--preload", action="store_true", help="fill the target too, which saves the servers' transfer time"
    )
    arguments = parser.parse_args()
    chosen = arguments.dimension
    collections = common.collections_path(common.copy_tree("couchdb-migration"))
    passed = True
    for dimension in [chosen] if chosen else SIZES:
        (small, _memory), (large, memory) = (
            measure(collections, arguments.preload, *size) for size in SIZES[dimension]
        )
        print(f"ten times the {dimension}: {large / small:.1f} times the CPU", flush=True)
        passed &= large / small <= MAX_RATIO and memory < MAX_MEGABYTES
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main())
