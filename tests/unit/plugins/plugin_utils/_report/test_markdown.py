# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""report.md: tables that stay tables, and texts that stay texts."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.markdown import block, code, escaped, markdown
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.model import build

FIXTURES = Path(__file__).parents[4] / "fixtures" / "report"


def sample_report(name: str) -> dict:
    facts = json.loads((FIXTURES / f"{name}.json").read_text(encoding="utf-8"))
    return build(**facts)


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("influx_1", r"influx\_1"),
        ("a|b", r"a\|b"),
        ("two\nlines", "two lines"),
        ("<b>&", "&lt;b&gt;&amp;"),
        ("[link](x) `code` *bold* #1 ~no~", r"\[link\](x) \`code\` \*bold\* \#1 \~no\~"),
        (7, "7"),
    ],
)
def test_escaped(text: object, expected: str) -> None:
    assert escaped(text) == expected


@pytest.mark.parametrize(
    ("text", "expected"), [("a_b", "`a_b`"), ("a`b", "``a`b``"), ("`", "`` ` ``"), ("a|b", r"`a\|b`")]
)
def test_code(text: str, expected: str) -> None:
    assert code(text) == expected


def test_text_cannot_close_a_code_block() -> None:
    assert block("```\nout", "diff") == "````diff\n```\nout\n````"


@pytest.mark.parametrize("name", ["mixed", "green", "fleet", "rollback"])
def test_tables_have_as_many_cells_as_heads(name: str) -> None:
    text = markdown(sample_report(name))
    tables = [part.splitlines() for part in text.split("\n\n") if part.startswith("| ")]
    assert tables
    for lines in tables:
        assert len({len(re.findall(r"(?<!\\)\|", line)) for line in lines}) == 1


def test_content() -> None:
    report = sample_report("mixed")
    text = markdown(report)
    assert f"❌ Needs attention: **{escaped(report['verdict'])}**" in text
    assert "- a note about &lt;this&gt; swap" in text
    row = "| metrics-b1.rack7.berlin.example.net | metrics-b | 1 | 1.3.9 | 1.4.3 | done | 0.24 s | counts match (values not compared) |"
    for said in [
        row,
        "- **edge-1** (rollback failed): Fix this node first",
        "```diff\n--- influxdb.conf (1.3.9)",
        "shared-secret = ***",
    ]:
        assert said in text
    assert text.count("<details>") == text.count("</details>") == 7


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        (
            "rollback",
            [
                "# Rollback report",
                "Verdict: go (2 nodes to go back to 1.3.9 in 2 waves).",
                "- Target: InfluxDB 1.3.9",
                "| preflight | ok | start unknown |",
            ],
        ),
        (
            "fleet",
            [
                "# Upgrade report",
                "- Target: InfluxDB 1.4.3, InfluxDB 1.8.10 and Apache CouchDB 3.3.3\n"
                "- Package: influxdb 1.4.3 amd64 21.4 MB for tsdb1\n",
            ],
        ),
        (
            "mixed",
            [
                r"- \[http\] auth-enabled = true",
                r"- \[http\] max-body-size: no limit → 25000000 since 1.4",
                r'- \[cluster\] query-timeout → \[coordinator\] query-timeout = "30s"',
                r"and its port (8083) stays closed (since 1.3; no effect)",
            ],
        ),
    ],
)
def test_wording_by_kind_of_run(name: str, expected: list[str]) -> None:
    text = markdown(sample_report(name))
    assert [one for one in expected if one not in text] == []


def test_empty_input() -> None:
    assert markdown(build({}, {}, [])).startswith("# Upgrade report\n\n❌ Nothing was done: **No plan could be made")


def test_an_unfinished_run_has_an_outcome_and_no_duration() -> None:
    text = markdown(build({"id": "<r>", "started": 0, "ended": 60, "unfinished": True}, {}, []))
    assert text.partition("## Run\n\n")[2].splitlines() == [
        "- Run: &lt;r&gt;",
        "- Started: 1970-01-01 00:00:00 UTC",
        "- Outcome: unfinished",
        "- Reported: 1970-01-01 00:01:00 UTC",
    ]


def test_the_plan_has_the_findings_that_no_node_shows() -> None:
    finding = {"node": "gone", "id": "odd", "severity": "warning", "message": "It is odd"}
    assert "It is odd" in markdown(build({}, {"verdict": "go", "findings": [finding]}, []))


def test_the_details_say_how_a_service_differs() -> None:
    change = {"kind": "settings", "text": "[http] auth-enabled is <unset>", "status": "unexpected"}
    text = markdown(build({}, {}, [{"name": "a", "service": {"compared": ["settings"], "changes": [change]}}]))
    assert "Service: differences:\n\n" + r"- \[http\] auth-enabled is &lt;unset&gt;" in text


def verdict_line(report: dict) -> str:
    return markdown(report).splitlines()[2]


def test_a_success_has_a_check_mark() -> None:
    assert verdict_line(sample_report("green")).startswith("✅ Succeeded: **")


def test_a_success_with_affected_clients_has_a_warning_sign() -> None:
    report = sample_report("green")
    report["clients"] = [{"nodes": ["a"], "problem": "Telegraf has not returned"}]
    assert verdict_line(report).startswith("⚠️ ")


@pytest.mark.parametrize(("status", "start"), [("waiting", "⏸️ Action required: **"), ("later", "✅ Paused: **")])
def test_a_run_that_is_not_complete_says_so(status: str, start: str) -> None:
    report = sample_report("green")
    report["totals"]["status"][status] = 1
    assert verdict_line(report).startswith(start)


def test_a_single_server_is_in_no_cluster() -> None:
    text = markdown(build({}, {}, [{"name": "db1", "cluster": "db1"}, {"name": "db2", "cluster": "shop"}]))
    assert "\n| db1 | – |" in text
    assert "\n| db2 | shop |" in text


def test_a_plan_is_labelled_once() -> None:
    plan = {"verdict": "go", "nodes": [{"name": "db1", "state": "upgrade", "wave": 1}]}
    report = build({"plan_only": True}, plan, [{"name": "db1"}])
    assert verdict_line(report).startswith("⏸️ **Plan only, nothing was changed")
