# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.transfer import digests
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.transfer.content import Chunk


def chunk(times, values, series=b"m,t=a", field=b"v"):
    return Chunk(b"m", series, field, times, values)


def test_chunk_bounds_and_series_order_do_not_matter():
    other = chunk([1], [True], b"m,t=b")
    assert digests.of([chunk([1, 2], [5, 6]), other]) == digests.of([other, chunk([1], [5]), chunk([2], [6])])


def test_every_part_of_a_value_matters():
    variants = [
        chunk([1, 2], values)
        for values in ([0, 1], [1, 0], [0.0, 1.0], [-0.0, 1.0], [False, True], [b"0", b"1"], [b"01", b""])
    ]
    variants += [chunk([0, 2], [0, 1]), chunk([1, 2], [0, 1], series=b"m"), chunk([1, 2], [0, 1], field=b"w")]
    assert len({digests.of([one])[b"m"].total for one in variants}) == len(variants)
