# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.cluster import replicas


@pytest.fixture(autouse=True)
def no_pause_before_rechecks(monkeypatch):
    monkeypatch.setattr(replicas, "RECHECKS", (0,))
