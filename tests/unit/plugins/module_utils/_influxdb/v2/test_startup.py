# -*- coding: utf-8 -*-
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.v2 import startup, store
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.v2 import stores


def test_only_what_a_start_reads_prevents_it(tmpdir):
    found = stores.real(stores.OLD, tmpdir / "bolt")

    def obstacles():
        found.write(found.path, stores.OWNER)
        return sorted(name for names in startup.obstacles(found.path, str(tmpdir)).values() for name in names)

    assert obstacles() == []
    stores.change(found, store.TASKS, stores.TASK, orgID="deleted")
    assert obstacles() == ['Task "hourly" ({0})'.format(stores.TASK)]
    for number in range(startup.RESUMED_TASKS):
        found.put(store.TASKS, "{0:016}".format(number), {"orgID": stores.ORG})
    found.put(store.BUCKETS, "01", {"name": "half"})
    index = tmpdir.mkdir("index")
    assert obstacles() == [str(index), 'Bucket "half" (01)']
