# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Records of a load balancer's upgrade, for recovery and the report."""

from __future__ import annotations

from typing import Any

from ....module_utils._text import plural
from ..._records import Facts, Verification
from .peers import server_differences


def mark(own: Facts, alone: bool, change: Facts) -> dict[str, Any]:
    """Return the out-of-service record. With an installer, it includes what a resume needs."""
    known = {"held": own["holds"], "servers": own["servers"], "up": own["up"], "keepalived": not alone}
    return {**known, "change": change} if change["installer"] else known


def watched(swap: Facts, watch: Facts) -> dict[str, Any]:
    """Add the downtime of the virtual address to a swap's notes."""
    if watch.get("skipped"):
        return dict(swap)
    return noted(
        swap,
        watch_summary(watch) if "requests" in watch else f"The virtual address was not measured: {watch.get('msg')}",
    )


def noted(swap: Facts, note: str) -> dict[str, Any]:
    """Return the swap with one more note."""
    return {**swap, "notes": [*swap["notes"], note]}


def watch_summary(watch: Facts) -> str:
    """Describe a result of http_watch."""
    times = len(watch["outages"])
    text = f"The virtual address was polled {watch['requests']} times during the change; "
    if any(outage["seconds"] is None for outage in watch["outages"]):
        text += "at its end it was down"
    elif times:
        text += f"it was down for {watch['away']:.2f} s ({plural(times, 'time')})"
    else:
        text += f"it always responded, within {watch['slowest']:.2f} s"
    return text + ("" if watch["finished"] else "; the watch ended early")


def swaps(first: Facts, second: Facts) -> dict[str, Any]:
    """Merge the results of an upgrade and of its rollback."""
    if not first:
        return dict(second)
    notes = [*first["notes"], *second["notes"]]
    if second.get("outcome") == "unchanged":
        return {**first, "notes": notes}
    times = [first["downtime"], second["downtime"]]
    return {
        **second,
        "steps": [*first["steps"], *second["steps"]],
        "notes": notes,
        "downtime": None if None in times else sum(times),
        "error": first["error"] or second["error"],
    }


def compared(before: Facts, now: Facts) -> Verification:
    """Return what the report says about the servers behind the balancer."""
    differences = server_differences(before, now)
    count = len(now["up"])
    return {
        "level": "servers",
        "before": {"servers": len(before["servers"]), "up": len(before["up"])},
        "after": {"servers": len(now["servers"]), "up": count},
        "differences": differences,
        "sentence": "; ".join(differences) or f"{plural(count, 'server')} up through this balancer",
    }
