# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.urls import mask_urls


@pytest.mark.parametrize(
    ("line", "masked"),
    [
        (
            'error="Post http://relay:p@ss@db:9092/write: refused"',
            'error="Post http://relay:********@db:9092/write: refused"',
        ),
        ("to https://token@db and http://db/?p=secret now", "to https://********@db and http://db/?******** now"),
        ("to http://relay:it's\"it@db now", "to http://relay:********@db now"),
        ("listening on http://127.0.0.1:8086/ping", "listening on http://127.0.0.1:8086/ping"),
    ],
)
def test_a_log_line_keeps_only_the_addresses(line, masked):
    assert mask_urls(line) == masked
