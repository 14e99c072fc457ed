# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.transfer import line_protocol
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.transfer.line_protocol import Unsigned, Value


@pytest.mark.parametrize(
    "value,literal",
    [
        (0.1 + 0.2, b"0.30000000000000004"),
        (-0.0, b"-0.0"),
        (2**63 - 1, b"9223372036854775807i"),
        (Unsigned(7), b"7u"),
        (True, b"true"),
    ],
)
def test_literals_keep_type_and_precision(value, literal):
    assert line_protocol.literals([value, value]) == [literal, literal]


@pytest.mark.parametrize(
    "series,field,literal,is_carried",
    [
        (br"a,l=C:\\ Used,z=1", b"s", b'"ok"', True),
        (b"a,l=x\\\ny", b'a "b",=', b'"two\nlines"', True),
        (b"a,l=x\ny", b"v", b"1", False),
        (b"a,l=x\\", b"v", b"1", False),
        (br"a,l=x\,m=y", b"v", b"1", False),
        (b"a,l==x", b"v", b"1", True),
        (b"#a", b"v", b"1", False),
        (b"\ta", b"v", b"1", False),
        (b"a", b"v\\", b"1", False),
        (b"a", br"v\ w", b"1", False),
        (b"a", b"v\nw", b"1", False),
        (b"a", b"v", b"inf", False),
    ],
)
def test_what_line_protocol_carries(series, field, literal, is_carried):
    has_valid_names = line_protocol.carries_series(series) and line_protocol.carries_field(field)
    assert (has_valid_names and line_protocol.survives(Value(series, field, 1, literal))) is is_carried
