# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Clients of the old cluster until a file says "rest", and of the new one from "new" on, as long as the file is there.

Arguments: that file, the file for what was seen, and the addresses of both clusters. While they rest, there is a file named .resting.
"""

from __future__ import annotations

import json
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "shared"))

from holdings import ADMIN, Couch

from dbfleet_lab.couch_load import Load

PAUSE = 0.1


def wait_for(orders: Path, word: str) -> None:
    """Go on until the word is given, or the file is gone, as it is with the scenario."""
    while orders.exists() and orders.read_text(encoding="utf-8") != word:
        time.sleep(PAUSE)


def main(going_on: str, notes: str, old: str, new: str) -> None:
    orders, resting = Path(going_on), Path(going_on + ".resting")
    with Load(Couch(old, ADMIN), interval=3 * PAUSE) as before:
        wait_for(orders, "rest")
    resting.touch()
    wait_for(orders, "new")
    resting.unlink()
    # They go on with the documents that they wrote, from the revisions that the old cluster acknowledged.
    with Load(
        Couch(new, ADMIN), database=before.database, acknowledged=before.acknowledged, interval=3 * PAUSE
    ) as after:
        wait_for(orders, "")
    seen = {
        "database": before.database,
        "writes": [before.writes, after.writes],
        "failures": before.failures + after.failures,
        "stale": before.stale + after.stale,
        "lost": after.lost([Couch(new, ADMIN)]),
    }
    Path(notes).write_text(json.dumps(seen), encoding="utf-8")


if __name__ == "__main__":
    main(*sys.argv[1:])
