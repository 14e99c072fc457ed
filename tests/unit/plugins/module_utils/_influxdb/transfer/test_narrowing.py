# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.transfer import narrowing
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.transfer.content import Chunk
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.transfer.digests import EMPTY, Digest
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.transfer.line_protocol import Unsigned


class Side(object):
    """The source's files, or a data node, with at most one value."""

    def __init__(self, value, is_typed=True):
        self.is_typed = is_typed
        self._chunks = []
        if value is not None:
            self._chunks.append(Chunk(b"m", b"m", b"v", [1], [value]))

    def chunks(self, _first, _last, _measurements):
        return self._chunks

    def read(self, _place, _selections, consume):
        consume(self._chunks)


@pytest.mark.parametrize(
    ("stored", "nodes", "expected"),
    [
        (1, [Side(1), Side(1)], []),
        (1, [Side(1), Side(None)], [(b"1i", [b"1i", None])]),
        (None, [Side(None), Side(2)], [(None, [None, b"2i"])]),
        (Unsigned(1), [Side(1)], []),
        (1.0, [Side(1)], [(b"1.0", [b"1i"])]),
        (1.0, [Side(1, is_typed=False)], []),
        (1.5, [Side(1, is_typed=False)], [(b"1.5", [b"1i"])]),
    ],
)
def test_only_types_that_a_response_cannot_show_are_excused(stored, nodes, expected):
    mismatches = narrowing.mismatches(Side(stored), nodes, None, (0, 9), {b"m": 1})
    assert [(mismatch.value.literal, mismatch.served) for mismatch in mismatches] == expected


def test_one_node_or_a_rejected_query_makes_a_measurement_unequal():
    digest = Digest(7, 3, 1)
    stored = {b"same": digest, b"lost": digest, b"rejected": digest}
    served = [
        {b"same": digest, b"lost": digest, b"rejected": None, b"extra": Digest(8, 5, 1), b"none": EMPTY},
        {b"same": digest, b"lost": EMPTY, b"rejected": digest, b"extra": EMPTY, b"none": EMPTY},
    ]
    assert narrowing.unequal(stored, served) == {b"lost": 3, b"rejected": 3, b"extra": 5}
