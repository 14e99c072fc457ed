# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keeps the reports of recent runs, because every run replaces the current one, even if it is refused.

They are named after their runs, so that a pattern such as **/report.json does not take one for the current report.
"""

from __future__ import annotations

import json
import os
import shutil
from contextlib import suppress
from pathlib import Path

from ...module_utils._errors import FleetError
from ...module_utils._host.files import replacing
from . import files, normalize
from .records import RunDetails
from .run_info import RUN_ID

DIRECTORY = "earlier"
KEPT = 30


def keep(report_dir: Path) -> None:
    """Copy the report in a directory, if there is one, and remove the oldest copies. Raises OSError."""
    run_id = run_of(report_dir)["id"] or ""
    if not RUN_ID.fullmatch(run_id):  # a merged report has several
        return
    directory = report_dir / DIRECTORY
    directory.mkdir(exist_ok=True)
    for source in (report_dir / files.JSON, report_dir / files.HTML):
        if source.exists():
            _copy_privately(source, directory / f"{run_id}{source.suffix}")

    # An id begins with its run's start.
    copies = sorted(path for path in directory.glob("*.json") if RUN_ID.fullmatch(path.stem))
    for outdated in copies[:-KEPT]:
        outdated.with_suffix(".html").unlink(missing_ok=True)
        outdated.unlink()

    # Up to 0.7.0, the copies were readable by everybody.
    for copy in directory.iterdir():
        if RUN_ID.fullmatch(copy.stem) and not copy.is_symlink():
            with suppress(PermissionError):  # another user's
                copy.chmod(files.MODE)


def _copy_privately(source: Path, dest: Path) -> None:
    with source.open("rb") as original, replacing(str(dest), f".{os.getpid()}", files.MODE, durable=False) as copy:
        shutil.copyfileobj(original, copy)


def run_of(report_dir: Path) -> RunDetails:
    """Return the run of the report in a directory. It has no values if there is no readable report."""
    try:
        run = json.loads(files.read(report_dir / files.JSON))["run"]
    except (FleetError, ValueError, LookupError, TypeError):
        run = None
    return normalize.read_run(run)
