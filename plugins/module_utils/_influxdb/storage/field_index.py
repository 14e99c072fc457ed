# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Prepare a shard's field index for versions before 1.11, which do not read its change log fields.idxl.

Without fields.idx they rebuild it from every key, which takes long and fails if a field is stored in two types. So the log is applied
to the index, as a newer server does when it stops cleanly (MeasurementFieldSet in tsdb/shard.go).
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import os
import struct

from ..._host import files
from ..._host.paths import move_aside
from ..formats.meta_file import content_of, fields

try:
    from typing import Any, Dict, Iterator  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

LOG_SINCE = (1, 11)
INDEX, LOG = "fields.idx", "fields.idxl"
MAGIC = b"\0\6\1\3"
LENGTH = struct.Struct("<Q")
DELETE_MEASUREMENT = 1


def apply_log(shard, data_dir):
    # type: (str, str) -> bool
    """Return whether the shard had a log. If either file is unreadable, both are moved aside. Safe to repeat."""
    index, log = os.path.join(shard, INDEX), os.path.join(shard, LOG)
    if not os.path.exists(log):
        return False
    try:
        measurements = _read_index(content_of(index) if os.path.exists(index) else MAGIC)
        for change in _changes(content_of(log)):
            if change.get(3) == DELETE_MEASUREMENT:
                measurements.pop(change[1], None)
            else:
                measurements.setdefault(change[1], {}).setdefault(_message(change[2])[1], change[2])
        _write(index, measurements, files.ownership(log))
    except (ValueError, LookupError, TypeError):
        if os.path.exists(index):
            move_aside(index, data_dir)
    move_aside(log, data_dir)
    return True


def _message(content):
    # type: (bytes) -> Dict[int, Any]
    return {number: value for number, _kind, value in fields(content)}


def _read_index(content):
    # type: (bytes) -> Dict[bytes, Dict[bytes, bytes]]
    """Return the encoded fields by measurement and name."""
    if not content.startswith(MAGIC):
        raise ValueError("it is not a field index")
    return {
        _message(measurement)[1]: {
            _message(field)[1]: field for number, _kind, field in fields(measurement) if number == 2
        }
        for _number, _kind, measurement in fields(content[len(MAGIC) :])
    }


def _changes(content):
    # type: (bytes) -> Iterator[Dict[int, Any]]
    """Like the server, ignore an incomplete last entry."""
    at = 0
    while at + LENGTH.size <= len(content):
        start = at + LENGTH.size
        at = start + LENGTH.unpack_from(content, at)[0]
        for _number, _kind, change in fields(content[start:at] if at <= len(content) else b""):
            yield _message(change)


def _write(path, measurements, owner):
    # type: (str, Dict[bytes, Dict[bytes, bytes]], Dict[str, Any]) -> None
    content = MAGIC + b"".join(
        _encoded(1, _encoded(1, name) + b"".join(_encoded(2, own[field]) for field in sorted(own)))
        for name, own in sorted(measurements.items())
    )
    files.write_file(io.BytesIO(content), path, (owner["uid"], owner["gid"], owner["mode"]))


def _encoded(number, value):
    # type: (int, bytes) -> bytes
    header, length = bytearray([number << 3 | 2]), len(value)
    while length > 127:
        header.append(length & 127 | 128)
        length >>= 7
    return bytes(header + bytearray([length])) + value
