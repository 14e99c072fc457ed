# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Starts the recorder in the unit tests' environment, which can run the collection's clients."""

from __future__ import annotations

import os
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path

from dbfleet_lab.cache import LAB_DIR
from dbfleet_lab.shell import LabError, run

CHECKOUT = LAB_DIR.parents[1]


def record(packages: Sequence[Path]) -> None:
    """Record the responses of the real servers in these packages."""
    _run("record", packages)


def compare(packages: Sequence[Path]) -> None:
    """Compare the simulators in these packages with the recordings, and fail on a difference."""
    _run("compare", packages)


def _run(what: str, packages: Sequence[Path]) -> None:
    tools = run([sys.executable, str(CHECKOUT / "tests/tools/venvs.py"), "units"], timeout=None).stdout.strip()
    with tempfile.TemporaryDirectory() as collections:
        place = Path(collections, "ansible_collections/dbfleet")
        place.mkdir(parents=True)
        (place / "upgrade").symlink_to(CHECKOUT)
        environment = {**os.environ, "PYTHONPATH": f"{collections}:{LAB_DIR}"}
        command = [f"{tools}/python", "-B", "-m", "dbfleet_lab.recording.recorder", what, *map(str, packages)]
        if subprocess.run(command, env=environment, check=False).returncode:
            raise LabError(f"could not {what} all responses; see above")
