# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Digests of every value, per measurement. They depend neither on the order of the series nor on where chunks end."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import hashlib
import struct

try:
    from typing import Any, Dict, Iterable, Sequence, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

Digest = collections.namedtuple("Digest", ["total", "values", "last"])
"""total: the sum of the SHA-256 of each field of each series; values: their number; last: the latest timestamp."""

EMPTY = Digest(0, 0, -(2**63))


def of(chunks):
    # type: (Iterable[Any]) -> Dict[bytes, Digest]
    """Return the digest of each measurement that has values."""
    digests = {}  # type: Dict[bytes, Digest]
    fields = {}  # type: Dict[bytes, _Field]
    measurement = series = b""
    for chunk in chunks:
        if chunk.series != series:
            _add(digests, measurement, fields)
            measurement, series, fields = chunk.measurement, chunk.series, {}
        if chunk.field not in fields:
            fields[chunk.field] = _Field(series, chunk.field)
        fields[chunk.field].update(chunk.times, chunk.values)
    _add(digests, measurement, fields)
    return digests


def _add(digests, measurement, fields):
    # type: (Dict[bytes, Digest], bytes, Dict[bytes, _Field]) -> None
    total, values, last = digests.get(measurement, EMPTY)
    for field in fields.values():
        total, values, last = total + field.finish(), values + field.count, max(last, field.last)
    if values:
        digests[measurement] = Digest(total, values, last)


class _Field(object):
    def __init__(self, series, field):
        # type: (bytes, bytes) -> None
        self.count = self.last = 0
        self._kind = b""
        self._times = hashlib.sha256(b"%d %d %s%s" % (len(series), len(field), series, field))
        self._values = hashlib.sha256()

    def update(self, times, values):
        # type: (Sequence[int], Sequence[Any]) -> None
        kind, packed = _pack(values)
        self._values.update(packed if kind == self._kind else kind + packed)
        self._times.update(struct.pack("<%dq" % len(times), *times))
        self._kind, self.count, self.last = kind, self.count + len(times), times[-1]

    def finish(self):
        # type: () -> int
        self._times.update(self._values.digest())
        return int(self._times.hexdigest(), 16)


def _pack(values):
    # type: (Sequence[Any]) -> Tuple[bytes, bytes]
    """Signed and unsigned integers count as one type, because a response does not distinguish small ones."""
    first = values[0]
    if isinstance(first, float):
        return b"f", struct.pack("<%dd" % len(values), *values)
    if isinstance(first, bool):
        return b"b", bytes(bytearray(values))
    if isinstance(first, bytes):
        return b"s", b"".join([b"%d %s" % (len(value), value) for value in values])
    return b"i", b"%d " * len(values) % tuple(values)
