# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Computes the rate and remaining time of a long operation."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

try:
    from typing import Dict, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


def speed(before, done, total, seconds):
    # type: (int, int, int, float) -> Dict[str, Optional[int]]
    """Return bytes per second and seconds left. before is the number of bytes done at the start."""
    rate = max(0, done - before) / seconds if seconds > 0 else 0.0
    left = total - done
    return {"bytes_per_second": int(rate), "seconds_left": 0 if not left else int(left / rate) if rate else None}
