# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Record a small shard of a real server for the parser tests: python -m dbfleet_lab.recording.record_tsm INFLUXD DIRECTORY."""

from __future__ import annotations

import json
import random
import sys
import tarfile
import tempfile
from pathlib import Path

from dbfleet_lab.loopback.influxd import Influxd


def _lines(rng: random.Random, host: str, times: range | list[int]) -> list[str]:
    """Return points of every type; the three integer fields get one encoding each."""
    return [
        f'm,host={host} f={rng.choice([0.5, rng.uniform(-9, 9)])},b={rng.random() < 0.5},s="{"ü" * rng.randrange(1, 40)}",'
        f"same=7i,small={rng.randrange(-50, 50)}i,large={rng.randrange(-(2**63), 2**63)}i {time}"
        for time in times
    ]


def record(server: Influxd, target: Path) -> None:
    """Save two overlapping TSM files, a tombstone and a WAL, with the server's response to a query for all of it."""
    rng = random.Random(0)
    server.query("CREATE DATABASE db")
    server.write("db", _lines(rng, "a", range(0, 2000, 100)) + _lines(rng, "b", rng.sample(range(2000), 20)))
    server.write("db", [f"m,host=long same={time}i {time}" for time in range(1100)])
    server.flush()
    server.write("db", _lines(rng, "a", range(1500, 2500, 250)))
    server.flush()
    server.write("db", _lines(rng, "a", [0, 450]))
    server.query("DELETE FROM m WHERE host = 'a' AND time >= 300 AND time <= 600", "db")
    server.query("DELETE FROM m WHERE host = 'b' AND time >= 1500", "db")
    server.write("db", _lines(rng, "a", [400, 3000]))
    rows = server.directory / "rows.json"
    rows.write_text(json.dumps(server.query("SELECT * FROM m GROUP BY *", "db")), encoding="utf-8")
    server.stop()
    with tarfile.open(target, "w:gz", format=tarfile.USTAR_FORMAT) as archive:
        for pattern in ("rows.json", "meta.db", "*.tsm", "*.tombstone", "*.wal"):
            for file in sorted(server.directory.rglob(pattern)):
                archive.add(file, file.name)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as scratch, Influxd(Path(scratch), sys.argv[1]) as started:
        record(started, Path(sys.argv[2]) / f"shard-{started.client().wait()}.tar.gz")
