# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Asks a server whether it would store a continuous query with other numbers, without creating one.

A server stores a statement as it prints it, and old versions print three decimals. SHOW QUERIES lists its own request
in the same way. Where it does not, only reading the stored query back shows the difference (metadata_copy.py).
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from ... import _annotations as t  # noqa: F401
from .live import QUOTED
from .query import QueryFailed

LONG_FRACTION = re.compile(r"\b\d+\.\d{3,}[1-9]")
ECHO = u"SHOW QUERIES; SHOW MEASUREMENTS ON dbfleet_none WHERE dbfleet_number = {0}"
ECHOED = re.compile(r"dbfleet_number = ([\d.]+)")


def rounding(client, statement):
    # type: (t.Any, str) -> str
    """Return how the server would change a number of a statement, and what to do; "" if it is not known to."""
    for number in LONG_FRACTION.findall(QUOTED.sub(u" ", statement)):
        try:
            rows = client.query(ECHO.format(number))
        except QueryFailed:
            return ""
        printed = ECHOED.findall(u" ".join(row.get("query", u"") for row in rows))
        if printed and float(number) not in [float(text) for text in printed]:
            whole, _point, decimals = number.partition(".")
            return "would be stored with {0} in place of {1}; write that number as ({2}.0 / {3}.0)".format(
                printed[0], number, int(whole + decimals), 10 ** len(decimals)
            )
    return ""
