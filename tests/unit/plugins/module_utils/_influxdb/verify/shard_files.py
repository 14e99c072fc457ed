# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds small TSM files, tombstones and WAL segments. A key is the field v of a measurement without tags."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import struct
import zlib

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats import tombstones, tsm_file, wal
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats.index import ENTRY
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.metastore_files import varint


def key_of(measurement):
    return measurement.encode("ascii") + b"#!~#v"


def _raw_deltas(numbers, encode):
    deltas = [number - previous for previous, number in zip([0] + numbers, numbers)]
    return struct.pack(">x{0}q".format(len(deltas)), *[encode(delta) for delta in deltas])


def tsm(**integers_by_measurement):
    """Return a file with one block for each {timestamp: integer}."""
    data = tsm_file.HEADER
    index = b""
    for measurement, points in sorted(integers_by_measurement.items()):
        times = sorted(points)
        encoded_times = _raw_deltas(times, int)
        encoded_values = _raw_deltas([points[time] for time in times], lambda delta: (delta << 1) ^ (delta >> 63))
        block = b"\1" + varint(len(encoded_times)) + encoded_times + encoded_values
        key = key_of(measurement)
        index += struct.pack(">H", len(key)) + key + struct.pack(">BH", 1, 1)
        index += ENTRY.pack(times[0], times[-1], len(data), len(block) + 4)
        data += struct.pack(">I", zlib.crc32(block) & 0xFFFFFFFF) + block
    return data + index + struct.pack(">Q", len(data))


def tombstone(measurement, first, last):
    key = key_of(measurement)
    return tombstones.PLAIN + struct.pack(">I", len(key)) + key + tombstones.RANGE.pack(first, last)


def _wal_entry(entry_type, content):
    """The content becomes one Snappy literal, so it has at most 60 bytes."""
    compressed = struct.pack("BB", len(content), (len(content) - 1) << 2) + content
    return wal.HEADER.pack(entry_type, len(compressed)) + compressed


def wal_write(measurement, time, value):
    key = key_of(measurement)
    if isinstance(value, float):
        value_type, point = 1, struct.pack(">qd", time, value)
    else:
        value_type, point = 2, struct.pack(">qq", time, value)
    return _wal_entry(wal.WRITE, struct.pack(">BH", value_type, len(key)) + key + struct.pack(">I", 1) + point)


def wal_delete(measurement, first, last):
    key = key_of(measurement)
    return _wal_entry(wal.DELETE_RANGE, tombstones.RANGE.pack(first, last) + struct.pack(">I", len(key)) + key)
