# -*- coding: utf-8 -*-
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.v2 import listing

OBJECTS = [{"id": number, "name": u'ü"tasks": [}', "labels": [{"id": 0}]} for number in range(9)]
TEXT = json.dumps({"links": {"self": "/tasks"}, "tasks": OBJECTS, "z": 1}, indent=1, ensure_ascii=False).encode("utf-8")


@pytest.mark.parametrize("size", [1, 7, 100, 10000])
def test_a_list_is_the_same_wherever_it_is_cut(size):
    found = listing.parse([TEXT[at : at + size] for at in range(0, len(TEXT), size)], "tasks", ["id", "name"])
    assert found["tasks"] == [{"id": number, "name": 'ü"tasks": [}'} for number in range(9)]


def test_a_truncated_list_is_an_error():
    for end in range(len(TEXT)):
        with pytest.raises(ValueError):
            listing.parse([TEXT[:end]], "tasks", ["id"])
