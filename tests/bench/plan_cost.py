# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""CPU time of the plan and the report for simulated fleets. Run it with the collection importable."""

import time

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._plan.planner import make_plan
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._plan.saved import plan_differences
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._plan.table import table
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report import files, fold, sanitize
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.model import build
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._report.fleets import fleet

FINDING = {"id": "example", "severity": "warning", "message": "A warning", "remedy": "None"}


def node(number, cluster_size):
    return {
        "name": f"node{number}",
        "cluster": f"cluster{number // cluster_size}",
        "product": "influxdb",
        "version": "1.8.10",
        "target_version": "1.12.4",
        "package_manager": "dpkg",
        "reachable": True,
        "findings": [FINDING],
    }


def result(entry, status):
    phases = enumerate(("backup", "upgrade", "verify"), entry.wave * 3)
    return {
        "name": entry.name,
        "outcome": {"status": status, "reason": "A reason", "downtime": 1},
        "fingerprint": {"level": "points", "before": {"points": 1}, "after": {"points": 1}},
        "timeline": [{"phase": phase, "started": at, "ended": at + 1, "status": "ok"} for at, phase in phases],
    }


def measure(count, cluster_size, statuses):
    started = time.process_time()
    plan = make_plan([node(number, cluster_size) for number in range(count)], {"canary": 1})
    table(plan)
    assert plan.verdict == "go" and not plan_differences(plan, plan)
    planned = time.process_time()
    nodes = [result(entry, statuses[number % len(statuses)]) for number, entry in enumerate(plan.nodes)]
    return planned - started, report_cost({"id": "bench"}, plan.to_dict(), nodes)


def report_cost(run, plan, nodes):
    # Ansible runs each task in a new process.
    for cached in (sanitize.clean, sanitize._names_a_secret, sanitize._mask_text, fold.without_numbers):
        cached.cache_clear()
    started = time.process_time()
    report = build(run, plan, nodes)
    files.rendered(report)
    files.dumped(report, is_indented=False)
    return time.process_time() - started


if __name__ == "__main__":
    measure(1, 1, ["done"])  # compiles the template
    print(
        "| Fleet | Plan, 1,000 nodes | Relative to 100 | Report, 1,000 nodes | Relative to 100 |\n|---|---|---|---|---|"
    )
    for title, *shape in (
        ("single servers, all succeed", 1, ["done"]),
        ("clusters of five, most fail", 5, ["done", "failed", "unreachable", "held", "held"]),
    ):
        small, large = (min(measure(count, *shape) for _repeat in range(3)) for count in (100, 1000))
        print(
            f"| {title} |", *(f"{big:.2f} s | {big / little:.1f} |" for little, big in zip(small, large, strict=True))
        )
    recorded = fleet(1000, 10, {})
    print(f"\nReport of 1,000 copies of a real node: {report_cost(**recorded):.2f} s")
