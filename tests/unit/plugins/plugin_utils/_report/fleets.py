# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Fleets of copies of a node that was recorded in a real upgrade. The copies differ in their numbers."""

from __future__ import annotations

import json
from pathlib import Path

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._plan.planner import make_plan

RECORDED = (Path(__file__).parents[4] / "fixtures/report/real-node.json").read_text(encoding="utf-8")
WAVE_SECONDS = 40
REASONS = {
    "relapsed": "It no longer answers on {name}:8086, after {number} s.",
    "rolled_back": "The service did not start: process {number} exited.",
    "held": "Not started, because 2 nodes have failed.",
}


def name_of(number):
    return f"influx-{number:04}.example.org"


def recorded(number):
    text = RECORDED.replace("influx1", name_of(number))
    text = text.replace("1827", str(1827 + number))
    text = text.replace("37 seconds", f"{number} {'hours' if number % 2 else 'minutes'}")
    text = text.replace("6dad64917cc9ef8c", f"6dad6491{number:08x}")
    text = text.replace("2.3501", str(1 + number % 37 / 10))
    text = text.replace("/srv/influxdb/", f"/srv/{name_of(number)}/")
    return json.loads(text)


def plan_of(count, wave_size, findings_of=lambda number: []):
    nodes = []
    for number in range(count):
        copy = recorded(number)
        nodes.append(
            {
                "name": name_of(number),
                "product": "influxdb",
                "version": "2.7.12",
                "target_version": "2.9.1",
                "package_manager": "dpkg",
                "reachable": True,
                "findings": copy["node"]["findings"] + findings_of(number),
                "footprint": copy["entry"]["footprint"],
                "snapshot_bytes": 10**7 * number,
            }
        )
    return make_plan(nodes, {"canary": 0, "wave_limit": wave_size})


def result(number, wave, status):
    node = recorded(number)["node"]
    reason = REASONS.get(status, "").format(name=node["name"], number=number)
    if status in ("held", "planned"):
        outcome = {"status": status, "phase": "gate", "reason": reason}
        return {"name": node["name"], "outcome": outcome, "timeline": node["timeline"][:1]}
    node["outcome"].update(status=status, reason=reason)
    delay = (wave - 1) * WAVE_SECONDS
    for phase in node["timeline"][2:]:
        phase["started"] += delay
        phase["ended"] += delay
    for step in node["swap"]["steps"]:
        step["started"] += delay
    node["scheduled_work"]["made_up"] = [f"task downsample, {number} runs"]
    return node


def fleet(count, wave_size, statuses):
    """Return the arguments of build(). statuses has those other than done, by a node's number."""
    plan = plan_of(count, wave_size)
    nodes = [result(number, entry.wave, statuses.get(number, "done")) for number, entry in enumerate(plan.nodes)]
    started = nodes[0]["timeline"][0]["started"]
    ended = max(node["timeline"][-1]["ended"] for node in nodes)
    return {"run": {"id": "nightly", "started": started, "ended": ended}, "plan": plan.to_dict(), "nodes": nodes}
