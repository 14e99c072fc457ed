# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = pytest.mark.slow
SUITE = """
import os, pytest

@pytest.fixture
def host(number):
    yield
    assert os.environ.get("TEARDOWN") != str(number)

@pytest.mark.parametrize("number", [pytest.param(0, marks=pytest.mark.smoke), *range(1, 9)])
def test(number, host):
    print(f"ran<{number}>", flush=True)
    if os.environ.get("KILL") == str(number):
        os._exit(9)
    assert os.environ.get("FAIL") != str(number)
"""
SUITE_WITH_SKIPS = """
import pytest

@pytest.mark.skipif(False, reason="needs Apache's packages in DBFLEET_LAB_PACKAGES")
def test_real():
    print("ran<1>")

@pytest.mark.skipif(False, reason="recorded with the lab's own packages")
def test_lab():
    print("ran<2>")
"""


@pytest.fixture
def run(tmp_path):
    (tmp_path / "test_suite.py").write_text(SUITE)

    def numbers(*options, code=0, says="", **settings):
        settings.update(PYTHONPATH=str(Path(__file__).parents[2] / "faults"), PYTEST_DISABLE_PLUGIN_AUTOLOAD="1")
        command = [sys.executable, "-B", "-m", "pytest", "-s", "-p", "selection", *options]
        done = subprocess.run(
            command, cwd=tmp_path, env={**os.environ, **settings}, capture_output=True, text=True, check=False
        )
        assert done.returncode == code and says in done.stdout + done.stderr, done
        return [int(number) for number in re.findall(r"ran<(\d)>", done.stdout)]

    return numbers


def test_a_test_that_needs_the_vendors_packages_gets_their_mark(run, tmp_path):
    (tmp_path / "test_suite.py").write_text(SUITE_WITH_SKIPS)
    assert run("-m", "vendor") == [1]


def test_each_test_is_in_one_shard(run):
    assert (run("--shard=1/2"), run("--shard=2/2")) == ([0, 2, 4, 6, 8], [1, 3, 5, 7])
    assert run("--shard=0/2", code=4, says="from 1 to n") == run("--shard=3/2", code=4) == []


def test_a_shard_resumes_with_what_has_not_passed(run, tmp_path):
    options = ("--shard=1/2", "--record=outcomes", "--inputs=inputs")
    (tmp_path / "inputs").write_text('{"test_suite.py": "a", "test_other.py": "a"}')
    assert run(*options, code=9, FAIL="2", TEARDOWN="4", KILL="6") == [0, 2, 4, 6]
    assert run(*options) == [2, 4, 6, 8]
    (tmp_path / "inputs").write_text('{"test_suite.py": "a", "test_other.py": "b"}')
    assert run(*options, says="5 passed, 0 failed, 0 skipped") == []
    (tmp_path / "inputs").write_text('{"test_suite.py": "b"}')
    assert run(*options) == [0, 2, 4, 6, 8]


@pytest.mark.parametrize("workers", [(), ("-p", "xdist", "--numprocesses=1")])
def test_nothing_left_to_run_passes_but_an_empty_selection_fails(run, tmp_path, workers):
    options = ("--record=outcomes", "--inputs=inputs")
    (tmp_path / "inputs").write_text('{"test_suite.py": "a"}')
    run(*options)
    run(*options, *workers, says="9 passed")
    run(*options, *workers, "-k", "misspelled", code=pytest.ExitCode.NO_TESTS_COLLECTED)


def test_a_test_with_unknown_inputs_runs_every_time(run, tmp_path):
    options = ("--shard=1/9", "--record=outcomes", "--inputs=inputs")
    (tmp_path / "inputs").write_text("{}")
    assert run(*options) == run(*options) == [0]


def test_a_slice_has_the_smoke_tests_and_follows_its_seed(run):
    first = run("--slice=a", says="make smoke SLICE=a")
    assert len(first) == 3 and first[0] == 0
    assert first == run("--slice=a") != run("--slice=b")
