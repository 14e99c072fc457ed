# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the update sequence at which a server opens each shard of a backup.

A restored server cannot be asked for it, because its peers write to it as soon as it listens.

A header begins a block, with the byte 1, its length and a checksum (couch_file.erl). It is the Erlang term
{db_header, DiskVersion, UpdateSeq, ...} in every disk format (couch_bt_engine_header.erl).
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re
import struct

from ..._errors import FleetError
from ..._host.paths import os_path, path_text

try:
    from typing import Dict, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

BLOCK = 4096
PREFIX = 5
"""Bytes before the checksum."""
HEADER = re.compile(br"(?s)\x01(?P<length>.{4}).{16}\x83h.(?:[dv]\x00|[sw])\x09db_headera.(?P<sequence>[abn].{9})")
SUFFIX = ".couch"


def sequences(database_dir):
    # type: (str) -> Dict[str, int]
    """Return the sequences by shard name, such as shards/00000000-ffffffff/orders.1700000000."""
    root = os_path(database_dir)
    if not os.path.isdir(root):
        raise FleetError("There is no directory {0}".format(path_text(root)), reason="directory")
    found = {}
    for directory, _directories, names in os.walk(os.path.join(root, "shards")):
        for name in names:
            path = os.path.join(directory, name)
            if not name.endswith(SUFFIX) or not os.path.isfile(path):
                continue
            sequence = last_sequence(path)
            if sequence is not None:
                shard = os.path.relpath(path, root)[: -len(SUFFIX)]
                found[path_text(shard)] = sequence
    return found


def last_sequence(path):
    # type: (str) -> Optional[int]
    """Return the sequence in a file's last complete header, or None if it has none."""
    size = os.path.getsize(path)
    start = size - size % BLOCK
    with open(path, "rb") as shard:
        while start >= 0:
            shard.seek(start)
            header = HEADER.match(shard.read(BLOCK))
            if header:
                (length,) = struct.unpack(">I", header.group("length"))
                if start + PREFIX + length <= size:
                    return _integer(header.group("sequence"))
            start -= BLOCK
    return None


def _integer(term):
    # type: (bytes) -> int
    """Decode the integer at the start of an Erlang term: a byte, four bytes, or a length, a sign and digits."""
    octets = bytearray(term)
    if term.startswith(b"a"):
        return octets[1]
    if term.startswith(b"b"):
        return int(struct.unpack(">i", term[1:5])[0])
    digits = octets[3 : 3 + octets[1]]
    return sum(digit << (8 * place) for place, digit in enumerate(digits))
