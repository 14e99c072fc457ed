# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run upgrades with the vendors' packages, with the tools, the lab and the collection importable."""

from __future__ import annotations

import os
import sys
from pathlib import Path

TESTS = Path(__file__).resolve().parents[1]
sys.path[:0] = [str(TESTS / "tools"), str(TESTS / "lab")]

import common  # noqa: E402  (the path above is needed first)
import defaults  # noqa: E402
import user  # noqa: E402


def real() -> bool:
    """Install the collection and run the upgrades that its path table allows."""
    there = user.install(os.environ.get("CORE", defaults.CORE), "real")
    sys.path.insert(0, str(there.folder))
    from dbfleet_real.cli import rehearse_all

    return rehearse_all(there)


if __name__ == "__main__":
    common.main(real)
