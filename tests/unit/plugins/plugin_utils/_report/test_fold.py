# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The plan and the report of a large fleet stay short, and keep the exceptions."""

from __future__ import annotations

from dataclasses import replace

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._plan.table import table
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report import fold, overview
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.html import page
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.markdown import markdown
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.model import build
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.summary import summary
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._report.fleets import fleet, name_of, plan_of


def word(number):
    return "".join(chr(ord("a") + int(digit)) for digit in str(number))


def assert_short(report):
    assert len(summary(report, "report.html").splitlines()) < 60
    assert len(markdown(report).encode()) < 100_000
    html = page(report)
    assert len(html) < 1_000_000
    assert html.count(' data-name="') == len(report["nodes"])
    return html


@pytest.mark.parametrize(
    ("first", "second", "is_alike"),
    [
        ("Needs 1.5 GB", "Needs 900 MB", True),
        ("Has 1 shard", "Has 1,200 shards", True),
        ("Lost 3, 4, 5", "Lost 9", True),
        ("Seen 10.0.0.1:8086", "Seen 10.20.30.40:8086", True),
        ("a has data", "b has data", True),
        ("Runs 1.8.10", "Runs 1.12.4", False),
        ("It stopped", "It crashed", False),
    ],
)
def test_texts_that_differ_in_numbers_fold_into_a_marked_example(first, second, is_alike):
    texts = {first: ["a"], second: ["b"]}
    folded = {f"{first} (example from a; the others vary)": ["a", "b"]}
    assert fold.texts(texts) == (folded if is_alike else texts)


def test_a_rare_variant_comes_first_and_many_share_a_line():
    texts = {"It is slow": [name_of(number) for number in range(100)], "It is down": ["x"]}
    assert list(fold.texts(texts)) == ["It is down", "It is slow"]
    texts.update({f"It lost {word(number)}": [f"n{number}"] for number in range(50)})
    assert [len(nodes) for nodes in fold.texts(texts).values()] == [51, 100]


@pytest.mark.parametrize(("wave_size", "held", "waves_run"), [(1, 0, 1000), (10, 990, 1)])
@pytest.mark.slow
def test_a_thousand_nodes(wave_size, held, waves_run):
    statuses = {3: "rolled_back", 7: "relapsed", **dict.fromkeys(range(1000 - held, 1000), "held")}
    report = build(**fleet(1000, wave_size, statuses))
    html = assert_short(report)
    assert html.count('class="wave-bar') == 2 * waves_run  # the wide and the narrow drawing
    assert [row.name for row in overview.rows(report["nodes"])[:2]] == [name_of(7), name_of(3)]
    assert len(report["nodes"]) == 1000 and len(report["not_checked"]) > 1000


@pytest.mark.parametrize("severity", ["warning", "blocker"])
def test_a_thousand_nodes_with_the_same_finding(severity):
    def findings_of(number):
        common = {"id": "disk-space", "message": f"/{word(number)} is full", "remedy": f"free {number} MB"}
        findings = [{**common, "severity": severity}]
        if number == 777:
            findings.append({"id": "data-damaged", "severity": severity, "message": "A file is gone"})
        return findings

    plan = plan_of(1000, 1, findings_of)
    text = table(plan)
    assert len(text.splitlines()) <= 100
    assert text.index(f"data-damaged ({name_of(777)})") < text.index("disk-space (")
    report = build({"plan_only": True}, plan.to_dict(), [])
    assert "A file is gone" in assert_short(report)


def test_a_small_fleet_and_a_verbose_plan_list_every_node():
    assert page(build(**fleet(20, 5, {}))).count('<details class="node"') == 20
    assert table(plan_of(20, 5)).count("  influxdb2  ") == 20
    assert table(plan_of(21, 5), may_fold=False).count("  influxdb2  ") == 21


def test_accepted_damage_is_not_folded_into_the_verified_nodes():
    given = fleet(30, 5, {})
    given["nodes"][9]["findings"].append({"id": "data-damaged", "severity": "blocker", "accepted": True})
    damaged, others = overview.rows(build(**given)["nodes"])
    assert damaged.name == name_of(9)
    assert others.downtime == "1.0 s to 3.9 s"


def test_the_details_in_markdown_are_bounded():
    given = fleet(30, 5, dict.fromkeys(range(10), "rolled_back"))
    for node in given["nodes"]:
        node["config"] = {"diff": "+ a line\n" * 2000}
    assert len(markdown(build(**given))) < 100_000


@pytest.mark.parametrize("count", [3, 30])
def test_a_plan_that_leaves_nodes_out_says_why(count):
    blocker = {"id": "disk-space", "severity": "blocker", "message": "The disk is full"}
    plan = plan_of(count, 5, lambda number: [blocker] if number == 0 else [])
    refused = replace(plan.nodes[0], state="refused", reason=blocker["message"])
    mate = replace(plan.nodes[1], state="refused", reason="Left out with its cluster")
    text = table(replace(plan, verdict="go", nodes=(refused, mate, *plan.nodes[2:])))
    assert text.count("The disk is full") == text.count("Left out with its cluster") == 1
    assert "stops the run" not in text
