# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Digests of every value, per measurement.

Each field of each series gets a SHA-256 of its names, timestamps, types and values, and a measurement's digest is the
sum of those. So it depends neither on the order of the series nor on where chunks end. The chunks of one series must
come together, and those of a field in time order.

Signed and unsigned integers count as one type, because a response does not distinguish small ones.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import hashlib
import struct

from ... import _annotations as t  # noqa: F401

Digest = collections.namedtuple("Digest", ["total", "values", "last"])
"""total: the sum of the hashes. values: the number of values. last: the latest timestamp."""

EMPTY = Digest(total=0, values=0, last=-(2**63))


def of(chunks):
    # type: (t.Iterable[t.Any]) -> dict[bytes, Digest]
    """Return the digest of each measurement that has values."""
    digests = {}  # type: dict[bytes, Digest]
    measurement = b""
    series = b""
    fields = {}  # type: dict[bytes, _FieldHash]
    for chunk in chunks:
        if chunk.series != series:
            _add_series(digests, measurement, fields)
            measurement = chunk.measurement
            series = chunk.series
            fields = {}
        if chunk.field not in fields:
            fields[chunk.field] = _FieldHash(series, chunk.field)
        fields[chunk.field].update(chunk.times, chunk.values)
    _add_series(digests, measurement, fields)
    return digests


def combined(first, second):
    # type: (Digest, Digest) -> Digest
    """Return the digest of two sets of series that have none in common."""
    return Digest(first.total + second.total, first.values + second.values, max(first.last, second.last))


def _add_series(digests, measurement, fields):
    # type: (dict[bytes, Digest], bytes, dict[bytes, _FieldHash]) -> None
    """Add the complete fields of one series to the digest of its measurement."""
    total, values, last = digests.get(measurement, EMPTY)
    for field in fields.values():
        total += field.finish()
        values += field.count
        last = max(last, field.last)
    if values:
        digests[measurement] = Digest(total, values, last)


class _FieldHash(object):
    """Hashes one field of one series. Timestamps and values have a hash each, so the ends of chunks leave no trace."""

    def __init__(self, series, field):
        # type: (bytes, bytes) -> None
        self.count = 0
        self.last = 0
        self._type = b""
        self._times = hashlib.sha256(b"%d %d %s%s" % (len(series), len(field), series, field))
        self._values = hashlib.sha256()

    def update(self, times, values):
        # type: (t.Sequence[int], t.Sequence[t.Any]) -> None
        value_type, packed = _pack(values)
        if value_type != self._type:
            packed = value_type + packed
            self._type = value_type
        self._values.update(packed)
        self._times.update(struct.pack("<%dq" % len(times), *times))
        self.count += len(times)
        self.last = times[-1]

    def finish(self):
        # type: () -> int
        """Return the hash of both as a number. Call it only once."""
        self._times.update(self._values.digest())
        return int(self._times.hexdigest(), 16)


def _pack(values):
    # type: (t.Sequence[t.Any]) -> tuple[bytes, bytes]
    """Return a letter for the type of some values, and their bytes."""
    first = values[0]
    if isinstance(first, float):
        return b"f", struct.pack("<%dd" % len(values), *values)
    if isinstance(first, bool):
        return b"b", bytes(bytearray(values))
    if isinstance(first, bytes):
        return b"s", b"".join([b"%d %s" % (len(value), value) for value in values])
    template = b"%d " * len(values)
    return b"i", template % tuple(values)
