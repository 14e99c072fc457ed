# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A client that writes to a server, to a cluster or to both, controlled through two files.

Arguments: the flag file, the result file, the addresses of the server and of the data nodes. Standard input: user:password for
the server.
"""

from __future__ import annotations

import json
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests" / "lab"))

from dbfleet_lab.clients.influxdb_api import Influx

PAUSE = 0.05


def main(going_on: str, notes: str, old: str, *nodes: str) -> None:
    """Write until stopped, then count the acknowledged points on every data node."""
    user, _colon, password = sys.stdin.read().strip().partition(":")
    server, cluster = Influx(old, (user, password)), [Influx(node) for node in nodes]
    sides = {"old": [server], "both": [server, cluster[0]], "new": [cluster[0]]}
    wanted = Path(going_on).with_name("clients-write-to")
    written = dict.fromkeys(sides, 0)
    while Path(going_on).exists():
        now = wanted.read_text(encoding="utf-8") if wanted.exists() else "old"
        if now in sides:
            stamp = time.time_ns()
            for side in sides[now]:
                side.write("metrics", "", [f"moving value=1i {stamp}"])
            written[now] += 1
        time.sleep(PAUSE)
    arrived = [node.query("SELECT count(value) FROM metrics..moving")[0]["values"][0][1] for node in cluster]
    Path(notes).write_text(json.dumps({"written": written, "arrived": arrived}), encoding="utf-8")


if __name__ == "__main__":
    main(*sys.argv[1:])
