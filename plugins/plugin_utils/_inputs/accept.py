# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads fleet_accept. An entry is ID, for every host that has the variable, or ID@HOST.

In place of an ID, node-relapsed:TIME accepts only the crashes until then, and restore-repeated:TIME gives up one restore.
"""

from __future__ import annotations

import re
import time
from collections.abc import Collection, Container
from contextlib import suppress
from datetime import datetime, timezone
from typing import Any

from ...module_utils._evidence import RELAPSED, RELAPSED_UNTIL, REPEATED
from ...module_utils._verdict import accepted_ids

_ENTRY = re.compile(rf"((?P<dated>{RELAPSED}:[^@]*)|{REPEATED}:\d{{8}}T\d{{6}}Z|[\w-]+)(@(?P<host>.+))?")
_CLOCK_TOLERANCE = 300
"""Seconds by which the controller that has offered an entry may be ahead of this one."""


def read_entries(value: Any) -> list[str]:
    """Return the entries, including malformed ones."""
    if value and not isinstance(value, (str, list, tuple)):
        return [str(value)]
    entries = [str(entry).strip() for entry in accepted_ids(value) if entry]
    return [entry for entry in entries if entry]


def entries_for(entries: list[str], hosts: Collection[str]) -> list[str]:
    """Return the entries that apply to any of the hosts."""
    applicable = []
    for entry in entries:
        _id, separator, host = entry.partition("@")
        if not separator or host in hosts:
            applicable.append(entry)
    return applicable


def ids_for(entries: list[str], hosts: Collection[str]) -> list[str]:
    """Return the ids that are accepted on any of the hosts."""
    ids = [entry.partition("@")[0] for entry in entries_for(entries, hosts)]
    return list(dict.fromkeys(ids))


def crashes_accepted_until(ids: Collection[str]) -> float:
    """Return the latest time of any node-relapsed:TIME, or 0."""
    latest = 0.0
    for id_ in ids:
        with suppress(ValueError):
            moment = datetime.strptime(id_, RELAPSED_UNTIL).replace(tzinfo=timezone.utc)
            latest = max(latest, moment.timestamp())
    return latest


def entry_error(entries: list[str], inventory: Container[str] | None) -> str:
    """Return the error of the first invalid entry, or "". inventory is None if only a part of it is known."""
    for entry in entries:
        match = _ENTRY.fullmatch(entry)
        if not match:
            return f"fleet_accept has the entry {entry!r}. Expected: ID or ID@HOST, such as data-damaged@db1."
        if entry.partition("@")[0] == REPEATED:
            return f"fleet_accept has the entry {entry!r}. Expected: {REPEATED}:TIME, as the restore has printed it."
        if match["dated"] and not 0 < crashes_accepted_until([match["dated"]]) < time.time() + _CLOCK_TOLERANCE:
            return f"fleet_accept has the entry {entry!r}. Expected: a past time in UTC, as in {RELAPSED}:20260131T020000Z@db1."
        if match["host"] and inventory is not None and match["host"] not in inventory:
            return (
                f"fleet_accept has the entry {entry!r}, but the inventory has no such host."
                " What to do: use the inventory name of one host, not a group or a pattern."
            )
    return ""
