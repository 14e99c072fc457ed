# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which fault tests a change repeats."""

from __future__ import annotations

from importlib import import_module
from pathlib import Path

import pytest

CHECKOUT = {
    "tests/faults/conftest.py": "import user",
    "tests/faults/test_a.py": "from histories.steps import play",
    "tests/faults/test_b.py": "import test_a\nPAGE = 'docs/rollback.md'",
    "tests/faults/test_c.py": "EXPECTED = HERE / 'transcripts'",
    "tests/faults/histories/steps.py": "import engines",
}


@pytest.mark.parametrize(
    "changed,repeated",
    [
        ("README.md", ""),
        ("docs/usage.md", ""),
        ("roles/fleet/README.md", ""),
        ("changelogs/fragments/next.yml", ""),
        ("tests/unit/test_layers.py", ""),
        ("tests/tools/lint.py", ""),
        ("docs/rollback.md", "b"),
        ("tests/faults/test_c.py", "c"),
        ("tests/faults/transcripts/influxdb.txt", "c"),
        ("tests/faults/test_a.py", "ab"),
        ("tests/faults/engines.py", "ab"),
        ("tests/tools/user.py", "abc"),
        ("tests/lab/images/debian12", "abc"),
        ("docs/examples/hooks/drain.yml", "abc"),
        ("plugins/modules/node_swap.py", "abc"),
        ("roles/fleet/tasks/main.yml", "abc"),
    ],
)
def test_a_change_repeats_the_tests_that_use_the_file(changed, repeated, tmp_path, monkeypatch):
    monkeypatch.syspath_prepend(str(Path(__file__).parents[2] / "tools"))
    fault_inputs = import_module("fault_inputs")
    files = {changed: "", **CHECKOUT}
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    before = fault_inputs.digests(tmp_path, files)
    (tmp_path / changed).write_text(files[changed] + "\n# changed")
    after = fault_inputs.digests(tmp_path, files)
    different = {name for name in after if after[name] != before[name]}
    assert different == {f"test_{letter}.py" for letter in repeated}


def test_another_package_in_the_same_directory_starts_a_new_record(tmp_path, monkeypatch):
    monkeypatch.syspath_prepend(str(Path(__file__).parents[2] / "tools"))
    digest = import_module("fault_inputs").settings_digest
    environment = {"DBFLEET_LAB_PACKAGES": str(tmp_path)}
    (tmp_path / "influxdb.deb").write_text("a")
    first = digest(environment)
    assert digest({**environment, "TERM": "dumb"}) == first != digest({**environment, "CORE": "2.22"})
    (tmp_path / "influxdb.deb").write_text("b")
    assert digest(environment) != first


def test_another_server_behind_a_link_starts_a_new_record(tmp_path, monkeypatch):
    monkeypatch.syspath_prepend(str(Path(__file__).parents[2] / "tools"))
    digest = import_module("fault_inputs").settings_digest
    for name in ("binaries", "build"):
        (tmp_path / name).mkdir()
    (tmp_path / "binaries" / "1.8.10").symlink_to(tmp_path / "build")
    environment = {"DBFLEET_BINARIES": str(tmp_path / "binaries")}
    (tmp_path / "build" / "influxd").write_text("a")
    first = digest(environment)
    (tmp_path / "build" / "influxd").write_text("b")
    assert digest(environment) != first
