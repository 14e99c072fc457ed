# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which shard groups must have a directory. integration/test_backup_damage.py has real servers."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.backup import losses


@pytest.mark.parametrize(
    ("start", "end", "needs_directory"),
    [(11, 12, False), (0, 24, False), (0, 10, True), (0, 11, True), (12, 13, True)],
    ids=["adjacent", "overlapping", "earlier", "same end", "after a gap"],
)
def test_a_group_may_be_precreated_if_another_ends_within_it(start, end, needs_directory):
    first = {"start_ns": 10, "end_ns": 11, "deleted_ns": None}
    second = {"start_ns": start, "end_ns": end, "deleted_ns": None}
    written = losses._groups_created_by_writes({"duration_ns": 0, "shard_groups": [first, second]}, now=1)
    assert (second in written) == needs_directory
