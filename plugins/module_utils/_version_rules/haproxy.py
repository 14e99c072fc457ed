# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What depends on the version of HAProxy: one row per minor series, oldest first.

No code asks for the version. HAProxy stores no data, the new binary checks the configuration itself, and
_haproxy/statistics.py reads whichever columns a version reports. So a row has no required field, and comments note what
that code meets. The ranges of versions that can be upgraded are in plugin_utils/_plan/paths.py.

For a new series, check that it still has the columns that _haproxy/statistics.py reads, and the socket commands that
_haproxy/server.py sends.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .table import Table

TABLE = Table("haproxy", required_fields=())

V1_4 = TABLE.row((1, 4))
V1_5 = TABLE.row((1, 5))  # the first that haproxy_server works with
V1_6 = TABLE.row((1, 6))
V1_7 = TABLE.row((1, 7))  # statistics can show the addresses of servers
V1_8 = TABLE.row((1, 8))
V1_9 = TABLE.row((1, 9))
V2_0 = TABLE.row((2, 0))  # backends and servers count requests; before, only frontends do
V2_1 = TABLE.row((2, 1))
V2_2 = TABLE.row((2, 2))
V2_3 = TABLE.row((2, 3))
V2_4 = TABLE.row((2, 4))
V2_5 = TABLE.row((2, 5))
V2_6 = TABLE.row((2, 6))
V2_7 = TABLE.row((2, 7))
V2_8 = TABLE.row((2, 8))
V2_9 = TABLE.row((2, 9))
V3_0 = TABLE.row((3, 0))
V3_1 = TABLE.row((3, 1))
V3_2 = TABLE.row((3, 2))
V3_3 = TABLE.row((3, 3))
