# -*- coding: utf-8 -*-
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The metadata files of an InfluxDB 2 server that is upgraded and then downgraded."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.v2 import downgrade, store
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.v2 import stores
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.v2.stores import (
    DASHBOARD,
    NEW,
    OLD,
    OPERATOR,
    add_token,
    change,
)

LATER = "1200000000000000"


class Server(object):
    """2.7.12 with a saved copy of its metadata."""

    def __init__(self, root, sqlite_migrations=8):
        self.root, self.notes = root, []
        self.dirs = {part: str(root / "süd" / part) for part in ("bolt", "sqlite", "data")}
        stores.real(OLD, root / "süd" / "bolt")
        stores.write_sqlite(self.dirs["sqlite"], sqlite_migrations, [("01", u"früher")])
        self.change = downgrade.Downgrade(self.dirs, str(root / "backup"), OPERATOR)
        self.change.before_install()

    def migrate(self):
        """2.9.1 starts, and clients add a token and a notebook, and rename a dashboard."""
        found = stores.real(NEW, self.root / "süd" / "bolt")
        add_token(found, LATER, "später", hashedToken=store.hashed("t"))
        change(found, store.DASHBOARDS, DASHBOARD, name="Renamed")
        found.write(found.path, stores.OWNER[:2] + (0o640,))
        stores.write_sqlite(self.dirs["sqlite"], 8, [("01", u"früher"), ("02", u"später")])
        return self

    def undo(self):
        return self.change.undo(self.notes.append)

    def store(self):
        return store.Store(self.dirs["bolt"], whole=True)

    def notebooks(self):
        return [row["id"] for row in store.tables(self.dirs["sqlite"])["notebooks"]]
