# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Each documentation check accepts a correct page and finds its kind of mistake."""

from __future__ import annotations

from importlib import import_module
from pathlib import Path

import pytest


@pytest.fixture
def checks(monkeypatch):
    monkeypatch.syspath_prepend(Path(__file__).parents[2] / "tools")
    return import_module("docs_checks")


def write(root, files):
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)


def subjects(problems):
    return [problem.rpartition(" ")[2] for problem in problems]


def test_links(checks, tmp_path):
    pages = {
        tmp_path
        / "a.md": "[x](b.md#from-010-fleet_x) [x](https://example.com) `[x](code)` [x](b.md#comment) ![x](c.png)",
        tmp_path / "b.md": "## From 0.10: `fleet_x`\n```\n# comment\n```\n[x](#gone)",
    }
    assert subjects(checks.broken_links(pages)) == ["b.md#comment", "c.png", "#gone"]


def test_names(checks, tmp_path):
    write(tmp_path, {"Makefile": "test:\n", "playbooks/go.yml": "fleet_canary", "plugins/modules/info.py": ""})
    good = "We make sure: `make test`, `dbfleet.upgrade.info`\n\n    ansible-playbook dbfleet.upgrade.go -e fleet_canary=1\n"
    bad = "`make tset`, `dbfleet.upgrade.gone`\n\n    ansible-playbook dbfleet.upgrade.info -e fleet_canery=1\n"
    assert subjects(checks.unknown_names(tmp_path, {"good": good, "bad": bad})) == [
        "info",
        "gone",
        "tset",
        "fleet_canery",
    ]


def test_headings(checks, tmp_path):
    write(tmp_path, {"roles/db/tasks/upgrade.yml": ""})
    page = "".join(f"## {title}\n### Detail\n" for title in checks.PATH_HEADINGS)
    assert not list(checks.wrong_headings(tmp_path, {tmp_path / "docs/db.md": page}))
    assert list(checks.wrong_headings(tmp_path, {tmp_path / "docs/db.md": page + "## Findings\n"}))


def test_findings(checks, tmp_path):
    source = 'NEW = "new"\nfinding("known", "error", a, b)\nCheck(NEW, level)'
    catalogue = "known: {severity: [error], meaning: a, action: b}\ngone: {severity: fatal, meaning: a, action: b}"
    write(tmp_path, {"plugins/plugin_utils/a.py": source, "meta/findings/db.yml": catalogue})
    assert [problem.split()[1] for problem in checks.mismatched_findings(tmp_path)] == ["gone", "new"]
    assert [problem.split()[1] for problem in checks.malformed_findings(tmp_path)] == ["gone"]


def test_stale_files(checks, tmp_path):
    write(tmp_path / "docs/reference", {"current.md": "a", "edited.md": "b", "obsolete.md": "a"})
    generated = {tmp_path / f"docs/reference/{name}.md": "a" for name in ("current", "edited", "missing")}
    stale = [Path(problem.partition(":")[0]).stem for problem in checks.stale_files(tmp_path, generated)]
    assert stale == ["edited", "missing", "obsolete"]


def test_options_render_as_markdown(checks):
    option = {"description": [r"V(a|f(\))", "M(dbfleet.upgrade.b)"], "default": False, "type": "bool"}
    row = checks.docs.options_table({"outer": {"suboptions": {"inner": option}}}).splitlines()[-1]
    assert row == r"| `outer.inner` | bool | `false` | `a\|f()` [b](../modules/b.md) |"


def test_the_mark_decides_where_a_module_is_listed(checks):
    modules = {"db_backup": {"short_description": "Back up"}, "db_lock": {"short_description": "(internal) Lock"}}
    index, internal = checks.docs.index_page(modules, {}), checks.docs.internal_page(modules)
    assert [name in index for name in modules] == [True, False]
    assert [name in internal for name in modules] == [False, True]


def test_unmarked_modules(checks):
    descriptions = {"db_a": "A", "db_b": "B (internal)", "fleet_c": "C", "fleet_d": "(internal) D"}
    found = checks.unmarked_modules({name: {"short_description": text} for name, text in descriptions.items()})
    assert [Path(problem.partition(":")[0]).stem for problem in found] == ["db_b", "fleet_c"]


def test_unknown_markup(checks):
    found = checks.unknown_markup({"a": {"notes": ["C(meta.db)"]}, "b": {"notes": ["F(meta.db)"]}})
    assert [Path(problem.partition(":")[0]).stem for problem in found] == ["b"]


@pytest.mark.parametrize(("version", "wrong"), [("0.10.0", []), ("0.9.0", ["galaxy", "new"])])
def test_versions(checks, tmp_path, version, wrong):
    files = {"galaxy.yml": f"version: {version}", "changelogs/changelog.yaml": "releases: {0.9.0: {}}"}
    write(tmp_path, {**files, "tests/fixtures/released/a/interface.txt": "module old\n"})
    modules = {
        "old": {"short_description": "Old", "version_added": "0.9.0"},
        "new": {"short_description": "New", "version_added": "0.10.0"},
        "own": {"short_description": "(internal) Own", "version_added": "0.1.0"},
    }
    found = checks.wrong_versions(tmp_path, modules)
    assert [Path(problem.partition(":")[0]).stem for problem in found] == wrong


def test_recording_a_release_starts_the_next_version(checks, tmp_path):
    release, root, tree = import_module("release"), tmp_path / "root", tmp_path / "tree"
    files = {
        "galaxy.yml": "version: 0.2.0\n",
        "changelogs/config.yaml": "sections: [[bugfixes, Bugfixes]]",
        "changelogs/changelog.yaml": "releases: {}",
        "changelogs/fragments/a.yml": "{release_summary: Summary., bugfixes: [a]}",
        "changelogs/fragments/b.yml": "bugfixes: [b]",
    }
    write(tree, files)
    write(root, {**files, "changelogs/fragments/b.yml": "bugfixes: [b, later]"})
    release.start_next_version(root, tree, release.history_with(root, tree, "v2"))
    assert checks.docs.changelog(root).split("\n\n")[2:] == [
        *("## 0.3.0", "### Bugfixes", "- later"),
        *("## 0.2.0", "Summary.", "### Bugfixes", "- a\n- b\n"),
    ]
    with pytest.raises(release.common.ToolError, match="as an earlier release does"):
        release.history_with(root, tree, "v3")


def test_a_name_that_linters_ignore_is_printed_without_its_prefix(checks):
    assert checks.docs.text("Returns RV(ignore:reason).") == "Returns `reason`."


@pytest.mark.parametrize(
    ("source", "excerpt", "problems"),
    [
        ("db#Failure", "a upgrade failed 12.5 s\n...\nRolled back to 1.3.9: ...", 0),
        ("db#Failure", "a upgrade failed 3 s\nRolled back", 1),
        ("db#Failure", "Rolled back to 1.4.3:", 1),
        ("db#Failure", "Rolled back\n...\na upgrade", 1),
        ("db#Failure", "a upgrade fail", 1),
        ("db#Failure", "Done.", 1),
        ("gone#Success", "Done.", 1),
        ("db", "Done.", 1),
    ],
)
def test_excerpts(checks, tmp_path, source, excerpt, problems):
    transcript = (
        "# Failure\n\na  upgrade  failed  3 s\na  rollback  ok\nRolled back to 1.3.9: no start\n\n# Success\n\nDone.\n"
    )
    write(tmp_path, {"tests/faults/transcripts/db.txt": transcript})
    page = f"Text\n<!-- transcript:{source} -->\n```text\n{excerpt}\n```\n"
    assert len(list(checks.excerpts.mismatches(tmp_path, {"page": page}))) == problems
