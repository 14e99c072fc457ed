# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the real InfluxDB binaries in DBFLEET_BINARIES, and skips a test without them."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from dbfleet_lab.loopback.influxd2 import VARIABLE

BINARIES = Path(os.environ.get("DBFLEET_BINARIES", "/nonexistent"))
# The simulator runs no tasks.
needs_flux = pytest.mark.skipif(not os.environ.get(VARIABLE), reason="needs real servers in DBFLEET_BINARIES")


def needs(*versions):
    has_all = all((BINARIES / version / "influxd").exists() for version in versions)
    return pytest.mark.skipif(not has_all, reason=f"needs InfluxDB {' and '.join(versions)} in DBFLEET_BINARIES")


def vendor_binaries(version):
    directory = Path(os.environ.get(VARIABLE, ""), version).absolute()
    if not os.environ.get(VARIABLE) or not directory.is_dir():
        pytest.skip(f"needs {version} in {VARIABLE}")
    return directory
