# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Words the change of a retention policy, which the node sends and the controller prints."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ...._influxdb.api.query import quote
from ...records import Policy  # noqa: F401
from ...retention import INFINITE


def statement(policy, duration):
    # type: (Policy, int) -> str
    """Return the InfluxQL that gives a policy a duration."""
    length = "INF" if duration == INFINITE else "{0}s".format(duration)
    names = (quote(policy["policy"]), quote(policy["database"]))
    return u"ALTER RETENTION POLICY {0} ON {1} DURATION ".format(*names) + length
