# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Use the old cluster until a control file says "rest", and the new one once it says "new". Stop when the file is removed.

Arguments: the control file, the result file, and the addresses of both clusters. A .resting file exists while the clients pause.
"""

from __future__ import annotations

import json
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "shared"))

from holdings import ADMIN, Couch

from dbfleet_lab.clients.couch_load import Load

PAUSE = 0.1


def wait_for(orders: Path, word: str) -> None:
    """Wait for the command, or for the removal of the control file, which is deleted with the scenario."""
    while orders.exists() and orders.read_text(encoding="utf-8") != word:
        time.sleep(PAUSE)


def main(going_on: str, notes: str, old: str, new: str) -> None:
    orders, resting = Path(going_on), Path(going_on + ".resting")
    with Load(Couch(old, ADMIN), interval=3 * PAUSE) as before:
        wait_for(orders, "rest")
    resting.touch()
    wait_for(orders, "new")
    resting.unlink()
    # The clients keep updating their documents, from the revisions that the old cluster acknowledged.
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
