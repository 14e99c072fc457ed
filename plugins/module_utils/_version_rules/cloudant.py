# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What depends on the version of Cloudant Local: one row per minor series, oldest first.

No code asks for Cloudant's own version. A server also reports the version of its CouchDB API, and the rules in
couchdb.py apply to that. The ranges of versions that can be upgraded are in plugin_utils/_plan/paths.py.

Every row states one field.

    one_way  An upgrade in place to the series cannot be rolled back. Each path that leads to it must then give the
             reason in its own one_way, which a test checks. False for 1.0, to which no path leads.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .table import Table

TABLE = Table("cloudant", required_fields=("one_way",))

V1_0 = TABLE.row((1, 0), one_way=False)
V1_1 = TABLE.row((1, 1), one_way=True)  # reports the API 2.0.0, and so has /_node/{name}/
