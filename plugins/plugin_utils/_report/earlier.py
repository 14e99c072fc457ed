# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keeps the reports of recent runs, because every run replaces the current one, even if it is refused.

They are named after their runs, so that a pattern such as **/report.json does not take one for the current report.
"""

from __future__ import annotations

import json
import shutil
from pathlib import Path

from ...module_utils._errors import FleetError
from . import files
from .run_info import RUN_ID

DIRECTORY = "earlier"
KEPT = 30


def keep(report_dir: Path) -> None:
    """Copy the report in a directory, if there is one, and remove the oldest copies. Raises OSError."""
    run_id = _run_id(report_dir / files.JSON)
    if not RUN_ID.fullmatch(run_id):  # a merged report has several
        return
    directory = report_dir / DIRECTORY
    directory.mkdir(exist_ok=True)
    for source in (report_dir / files.JSON, report_dir / files.HTML):
        if source.exists():
            shutil.copy2(source, directory / f"{run_id}{source.suffix}")

    # An id begins with its run's start.
    copies = sorted(path for path in directory.glob("*.json") if RUN_ID.fullmatch(path.stem))
    for outdated in copies[:-KEPT]:
        outdated.with_suffix(".html").unlink(missing_ok=True)
        outdated.unlink()


def _run_id(path: Path) -> str:
    try:
        return str(json.loads(files.read(path))["run"]["id"])
    except (FleetError, ValueError, LookupError, TypeError):
        return ""
