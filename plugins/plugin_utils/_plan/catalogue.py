# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The ids of the collection's findings."""

from __future__ import annotations

import re
from functools import cache
from pathlib import Path

ID = "[a-z][a-z0-9_-]*"


@cache
def finding_ids() -> frozenset[str]:
    """Return the top-level keys of the files in meta/findings."""
    collection = Path(__file__).parents[3]
    ids: set[str] = set()
    for file in collection.glob("meta/findings/*.yml"):
        ids.update(re.findall(f"(?m)^({ID}):", file.read_text("utf-8")))
    return frozenset(ids)
