# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Skipped tests are counted by reason, and an unexpected one fails the run."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = pytest.mark.slow
TWO_SKIPS = """
@pytest.mark.skip(reason={0!r})
def test_marked(): ...
def test_called(): pytest.skip({0!r})
"""


def run(directory, source, *options, provided=""):
    (directory / "test_passes.py").write_text("def test(): ...")
    (directory / "test_skipped.py").write_text(f"import pytest\n{source}")
    environment = {
        **os.environ,
        "PYTHONPATH": str(Path(__file__).parents[2] / "tools" / "pytest_plugins"),
        "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1",
        "DBFLEET_PROVIDED": provided,
    }
    command = [sys.executable, "-B", "-m", "pytest", "-p", "skips", *options]
    return subprocess.run(command, cwd=directory, env=environment, capture_output=True, text=True, check=False)


@pytest.mark.parametrize(
    "reason,provided,is_expected",
    [
        ("needs real servers in DBFLEET_BINARIES", "tools", True),
        ("needs rpmbuild", "", True),
        ("needs rpmbuild", "tools", False),
        ("needs root", "", os.geteuid() != 0),
        ("fails sometimes", "", False),
    ],
)
def test_only_a_listed_reason_passes(tmp_path, reason, provided, is_expected):
    done = run(tmp_path, TWO_SKIPS.format(reason), provided=provided)
    assert f"Skipped 2: {reason}\n" in done.stdout
    assert done.returncode == (0 if is_expected else 1)


def test_a_missing_library_fails_a_parallel_run(tmp_path):
    done = run(tmp_path, "pytest.importorskip('missing_library')", "-p", "xdist", "--numprocesses=1")
    assert "FAILED: unexpected skip: could not import 'missing_library'" in done.stdout
    assert done.returncode == 1
