# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Sorting with spills, and merging blocks by windows, against models that hold everything in memory."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import os
import struct

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats import column, sorting, wal
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats.index import ENTRY
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats.tombstones import RANGE
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.metastore_files import varint
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils.damage import examples

TIMES = st.integers(-10, 20)
POINTS = st.dictionaries(TIMES, st.integers(-99, 99), min_size=1, max_size=5)
RANGES = st.tuples(TIMES, TIMES).map(sorted)
FILES = st.lists(st.tuples(st.lists(POINTS, min_size=1, max_size=3), st.lists(RANGES, max_size=2)), max_size=3)
COLUMNS = st.tuples(FILES, st.lists(POINTS | RANGES, max_size=3))


@examples
@given(
    st.lists(st.tuples(st.sampled_from([b"", b"a", b"ab", b"b", b"\xff"]), st.binary(max_size=9))), st.integers(0, 1200)
)
def test_a_sorter_gives_the_same_with_any_amount_of_memory(pairs, memory):
    expected = {}
    with contextlib.closing(sorting.Sorter(memory)) as sorter:
        for key, data in pairs:
            sorter.add(key, data)
            expected[key] = expected.get(key, b"") + data
        assert list(sorter.items()) == list(sorter.items()) == sorted(expected.items())
        assert sorter.is_empty() == (not pairs)
        cursor = sorting.Cursor(sorter.items())
        assert all(cursor.get(key, None) == expected.get(key) for key in (b"a", b"aa", b"b", b"c"))


def test_many_spills_need_few_open_files():
    before = len(os.listdir("/proc/self/fd"))
    with contextlib.closing(sorting.Sorter(0)) as sorter:
        for number in range(250):
            sorter.add(b"key", struct.pack("B", number))
        assert len(os.listdir("/proc/self/fd")) - before <= 64
        assert list(sorter.items()) == [(b"key", bytes(bytearray(range(250))))]


def test_a_missing_spill_directory_never_looks_like_a_removed_file(tmpdir, monkeypatch):
    monkeypatch.setattr(sorting, "SPILL_DIRECTORY", str(tmpdir / "missing"))
    with contextlib.closing(sorting.Sorter(0)) as sorter:
        sorter.add(b"key", b"data")
        assert list(sorter.items()) == [(b"key", b"data")]
        monkeypatch.setattr(sorting.tempfile, "tempdir", str(tmpdir / "missing"))
        with pytest.raises(FleetError, match="No temporary file"):
            sorter.add(b"key", b"more")


def deltas(numbers):
    return [number - previous for previous, number in zip([0] + numbers, numbers)]


class MemoryFile(object):
    """Integer blocks in the raw encoding; a block's offset is its position in the list."""

    path = "memory"

    def __init__(self, blocks):
        self._blocks = blocks
        self.entries = b"".join(ENTRY.pack(min(points), max(points), offset, 0) for offset, points in enumerate(blocks))

    def block(self, offset, _size):
        times, values = (deltas(list(side)) for side in zip(*sorted(self._blocks[offset].items())))
        layout = struct.Struct(">x{0}q".format(len(times)))
        return bytearray(
            b"\1" + varint(layout.size) + layout.pack(*times) + layout.pack(*[one << 1 ^ one >> 63 for one in values])
        )


def logged(operation):
    if isinstance(operation, dict):
        return wal.HEADER.pack(2, len(operation)) + b"".join(struct.pack(">qq", *point) for point in operation.items())
    return wal.DELETION + RANGE.pack(*operation)


def parts_of(files, log):
    sources = [(MemoryFile(blocks), b"".join(RANGE.pack(*one) for one in deleted)) for blocks, deleted in files]
    parts = [(source, source.entries, deleted) for source, deleted in sources]
    return parts + ([(None, b"".join(logged(one) for one in log), b"")] if log else [])


def model_of(files, log):
    """A delete applies to its own file or WAL only; later ones override earlier ones."""
    merged = {}
    for operations in [blocks + deleted for blocks, deleted in files] + [log]:
        own = {}
        for one in operations:
            if isinstance(one, dict):
                own.update(one)
            else:
                own = {time: value for time, value in own.items() if not one[0] <= time <= one[1]}
        merged.update(own)
    return sorted(merged.items())


@examples
@given(COLUMNS, COLUMNS)
@pytest.mark.slow
def test_windows_yield_every_point_once_and_in_order(left, right):
    found = [], []
    for start, end, sides in column.windows(parts_of(*left), parts_of(*right)):
        for side, blocks in zip(found, sides):
            points = column.points(blocks, start, end)
            side.extend(sorted(points.items()))
            assert not blocks or column.count(blocks, start, end) == len(points)
    assert found == (model_of(*left), model_of(*right))


@examples
@given(COLUMNS.filter(any), TIMES)
@pytest.mark.slow
def test_single_points_match_the_model(one, time):
    model = model_of(*one)
    assert column.first_point(parts_of(*one)) == (model[0] if model else None)
    assert column.point_at(parts_of(*one), time) == next((point for point in model if point[0] == time), None)
