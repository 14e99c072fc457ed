# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Waits for a trial that is running. This needs none of the trial's own code, so that polling is cheap."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import time

from ... import _annotations as t  # noqa: F401
from ..._host.paths import unless_removed
from ..._host.store import read_json
from .files import Files  # noqa: F401

PAUSE = 0.05


def follow(files, interval):
    # type: (Files, float) -> t.Optional[dict[str, t.Any]]
    """Renew the lease until the trial has a result, and return that; or return its progress after the interval.

    Return None if the supervisor is gone.
    """
    deadline = time.time() + (interval or float("inf"))
    while not files.lock.is_free():
        with unless_removed():  # the trial has been cancelled
            os.utime(files.lease, None)
        result = read_json(files.result)
        if result:
            return dict(result, changed=False)
        if time.time() > deadline:
            status = read_json(files.status)
            return {
                "changed": False,
                "resume": "trial-in-progress",
                "phase": status.get("phase", "unpacking"),
                "progress": status.get("progress", {}),
            }
        time.sleep(PAUSE)
    return None
