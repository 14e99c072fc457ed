# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A mismatch between the live and the trial server stays only while no further reading explains it."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial.count import Tally
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial.served import Mismatch

TRIAL = Tally(10, 1.0)


@pytest.mark.parametrize(
    "before, after, nearest",
    [
        (Tally(12, 2.0), Tally(15, 3.0), Tally(12, 2.0)),
        (Tally(12, 2.0), Tally(11, 3.0), Tally(11, 3.0)),
        (Tally(8, 2.0), Tally(9, 3.0), Tally(9, 3.0)),
        (Tally(10, 2.0), Tally(10, 2.0), Tally(10, 2.0)),
        (Tally(12, 2.0), Tally(10, 3.0), None),
        (Tally(12, 2.0), Tally(8, 3.0), None),
        (Tally(10, 2.0), Tally(10, 3.0), None),
        (Tally(10, 2.0), Tally(11, 3.0), None),
    ],
)
def test_another_reading_of_the_live_server(before, after, nearest):
    assert Mismatch(before, TRIAL).after(after) == (nearest and Mismatch(nearest, TRIAL))
