# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Says which of a host's backups is the newest, even if a clock was wrong.

A backup's rank is a Unix time that never runs backwards: a new backup records one above those of the finished ones.
A backup from before 0.8.0 has only two clocks, the node's in its manifest and the controller's in its name. The later
one counts, so it is misplaced only if a clock was ahead, or both were behind.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import calendar
import os
import time

from . import location, manifest
from .records import Manifest  # noqa: F401

STEP = 0.001


def rank(backup):
    # type: (str) -> float
    """Return the rank of a path. A damaged backup keeps its place, so that an older one is never restored unasked."""
    written = manifest.peek(backup)
    written["name"] = os.path.basename(backup)
    if "began" not in written:
        written["began"] = estimated_start(backup)
    return rank_of(written)


def rank_of(written):
    # type: (Manifest) -> float
    """Return the rank of a manifest."""
    return float(max(written.get("rank", 0), written["began"], _start_of_run(written["name"])))


def next_rank(directory, host):
    # type: (str, str) -> float
    """Return the least rank of a new backup."""
    paths = [location.path_of(directory, host, name) for name in location.backups(directory, host)]
    ranks = [rank(path) for path in paths if os.path.lexists(os.path.join(path, manifest.FINISHED))]
    return max([0.0] + ranks) + STEP


def estimated_start(backup):
    # type: (str) -> float
    """Return the time of a backup without a readable manifest. That of its directory changes when a NAS adds a file."""
    start = _start_of_run(os.path.basename(backup))
    if start:
        return start
    for path in (os.path.join(backup, manifest.SUMS), backup):
        if os.path.exists(path):
            return os.stat(path).st_mtime
    return 0


def _start_of_run(name):
    # type: (str) -> float
    """Return the time in a backup's name, or 0."""
    try:
        return calendar.timegm(time.strptime(name.partition("-")[0], "%Y%m%dT%H%M%SZ"))
    except ValueError:
        return 0
