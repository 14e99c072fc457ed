# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Request a URL continuously, with one retry per failure, while a flag file exists.

Arguments: the flag file, the result file ({asked, retried, lost}), and the URL.
"""

from __future__ import annotations

import json
import sys
import time
import urllib.error
import urllib.request
from pathlib import Path

# The client waits longer than a failover of the address takes.
PATIENCE = 5.0
PAUSE = 0.05


def answered(url: str) -> bool:
    """Make one request."""
    try:
        with urllib.request.urlopen(url, timeout=PATIENCE) as answer:
            return bool(answer.status == 200)
    except (OSError, urllib.error.URLError):
        return False


def main(going_on: str, notes: str, url: str) -> None:
    """Send requests until the flag file is removed. It is deleted with the scenario, so no client outlives that."""
    seen = {"asked": 0, "retried": 0, "lost": 0}
    while Path(going_on).exists():
        seen["asked"] += 1
        if not answered(url):
            seen["retried"] += 1
            time.sleep(1)
            seen["lost"] += not answered(url)
        time.sleep(PAUSE)
    Path(notes).write_text(json.dumps(seen), encoding="utf-8")


if __name__ == "__main__":
    main(*sys.argv[1:])
