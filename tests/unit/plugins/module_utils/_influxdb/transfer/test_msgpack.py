# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.transfer.msgpack import Decoder

PACKED = (
    b"\x81\xa1k\xdc\x00\x02\x97\x07\xff\xc0\xc3\xcb\x3f\xf0\0\0\0\0\0\0\xd1\xff\x00\xbf"
    + b"\xff" * 31
    + b"\xd9\x28"
    + b"x" * 40
)
DOCUMENT = {b"k": [[7, -1, None, True, 1.0, -256, b"\xff" * 31], b"x" * 40]}


def test_documents_are_decoded_however_the_stream_is_cut():
    for size in range(1, 3 * len(PACKED)):
        stream = io.BytesIO(PACKED * 3)
        assert repr(list(Decoder(lambda _wanted, stream=stream, size=size: stream.read(size)))) == repr([DOCUMENT] * 3)


def test_every_truncation_is_an_error():
    for size in range(1, len(PACKED)):
        with pytest.raises(ValueError, match="truncated"):
            list(Decoder(io.BytesIO(PACKED[:size]).read))
