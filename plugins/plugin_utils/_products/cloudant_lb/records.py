# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Records of a load balancer's upgrade, for recovery and the report."""

from __future__ import annotations

from collections.abc import Sequence

from ....module_utils._text import plural
from ..._node.changes import total_downtime
from ..._records import Facts, Result
from ..._records.balancer import HttpWatch
from ..._records.change import Swap, Verification
from .peers import server_differences


def mark(own: Facts, alone: bool, change: Facts) -> Result:
    """Return the out-of-service record, given the balancer's own state before the change.

    held          it had the virtual address
    servers, up   the servers behind it
    keepalived    keepalived is stopped for the change, which needs a peer that serves
    change        only with an installer: what a resume needs
    """
    record = {"held": own["holds"], "servers": own["servers"], "up": own["up"], "keepalived": not alone}
    if change["installer"]:
        record["change"] = change
    return record


def servers_after_restart(own: Facts, configured: Sequence[str]) -> Result:
    """Return servers and up as they must be once HAProxy has loaded a configuration. Added servers must come up."""
    # The statistics may show only some backends.
    backends = {name.partition("/")[0] for name in own["servers"]}
    servers = [name for name in configured if name.partition("/")[0] in backends]
    if not configured:
        servers = own["servers"]
    were_down = set(own["servers"]) - set(own["up"])
    expected = {"servers": servers, "up": [name for name in servers if name not in were_down]}
    return {**expected, "may_be_new": [name for name in configured if name not in servers]}


def watched(swap: Swap, watch: HttpWatch) -> Swap:
    """Return the swap with a note on the downtime of the virtual address, given a result of http_watch."""
    if "requests" not in watch:
        return noted(swap, f"The virtual address was not measured: {watch.get('msg')}")
    return noted(swap, watch_summary(watch))


def noted(swap: Swap, note: str) -> Swap:
    """Return the swap with one more note."""
    return {**swap, "notes": [*swap["notes"], note]}


def watch_summary(watch: HttpWatch) -> str:
    """Describe a result of http_watch."""
    outages = watch["outages"]
    text = f"The virtual address was polled {watch['requests']} times during the change; "
    if any(outage["seconds"] is None for outage in outages):  # an outage that has not ended
        text += "at its end it was down"
    elif outages:
        text += f"it was down for {watch['away']:.2f} s ({plural(len(outages), 'time')})"
    else:
        text += f"it always responded, within {watch['slowest']:.2f} s"
    if not watch["finished"]:
        text += "; the watch ended early"
    return text


def swaps(first: Swap, second: Swap) -> Swap:
    """Merge the results of an upgrade and of its rollback."""
    if not first:
        return second.copy()
    notes = [*first["notes"], *second["notes"]]
    if second.get("outcome") == "unchanged":
        return {**first, "notes": notes}
    return {
        **second,
        "steps": [*first["steps"], *second["steps"]],
        "notes": notes,
        "downtime": total_downtime(first, second),
        "error": first["error"] or second["error"],
    }


def compared(before: Facts, now: Facts) -> Verification:
    """Return the comparison record for the servers behind the balancer."""
    differences = server_differences(before, now)
    up_count = len(now["up"])
    return {
        "level": "servers",
        "before": {"servers": len(before["servers"]), "up": len(before["up"])},
        "after": {"servers": len(now["servers"]), "up": up_count},
        "differences": differences,
        "sentence": "; ".join(differences) or f"{plural(up_count, 'server')} up through this balancer",
    }
