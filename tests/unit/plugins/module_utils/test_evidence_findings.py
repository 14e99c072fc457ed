# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._evidence import is_gap


@pytest.mark.parametrize(
    ("id_", "expected"), [("service-unchecked", True), ("not-checked", True), ("update-unchecked", False)]
)
def test_only_a_check_without_evidence_is_a_gap(id_, expected):
    assert is_gap({"id": id_}) is expected
