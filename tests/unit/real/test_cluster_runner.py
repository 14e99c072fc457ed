# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What "make real-cluster" passes to the suites."""

from __future__ import annotations

import runpy
import sys
from pathlib import Path

import pytest

TESTS = Path(__file__).parents[2]
VERSIONS = ["1.8.10-c1.1.2", "1.8.11-c1.2.0"]


@pytest.fixture
def runner(monkeypatch, tmp_path):
    monkeypatch.syspath_prepend(TESTS / "real")
    monkeypatch.setattr(sys, "argv", ["cluster.py", str(tmp_path / "binaries")])
    names = runpy.run_path(str(TESTS / "real" / "cluster.py"))
    monkeypatch.setattr(names["common"], "WORK", tmp_path / "work")
    return names


def test_the_listed_tests_exist(runner):
    for suite, tests in (("integration", runner["INTEGRATION_TESTS"]), ("faults", runner["FAULT_TESTS"])):
        for test in tests:
            file, _separator, function = test.partition("::")
            assert f"def {function}" in (TESTS / suite / file).read_text(encoding="utf-8")


def test_both_suites_get_each_version_under_both_names(runner, monkeypatch, tmp_path):
    for version in VERSIONS:
        (tmp_path / "binaries" / version).mkdir(parents=True)
        (tmp_path / "binaries" / version / "influxd").write_text(version)
    environments = []
    monkeypatch.setattr(runner["common"], "run", lambda *command, env: environments.append(env))
    assert runner["run_cluster_tests"]()
    integration, faults = environments
    assert Path(integration["DBFLEET_INFLUXDB_CLUSTER"], "influxd").read_text() == VERSIONS[1]
    assert Path(integration["DBFLEET_BINARIES"], "cluster-1.1.2/influxd").read_text() == VERSIONS[0]
    assert Path(faults["DBFLEET_BINARIES"], VERSIONS[0], "influxd").read_text() == VERSIONS[0]


def test_missing_binaries_fail_the_run(runner):
    with pytest.raises(runner["common"].ToolError, match="has no influxd"):
        runner["run_cluster_tests"]()
