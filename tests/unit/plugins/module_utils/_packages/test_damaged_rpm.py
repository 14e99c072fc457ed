# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The node's rpm reader on damaged variants of a package built by rpmbuild."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import struct

import pytest
from hypothesis import given

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.rpm import rpm_file
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._packages.rpm_node import REAL, archive_of
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils.damage import (
    damaged,
    examples,
    fixture,
    parsed,
)

RPM, CPIO = fixture(REAL), archive_of(REAL).read()
HEADER = RPM.rindex(rpm_file.HEADER)
INDEX_END = HEADER + 16 + 16 * struct.unpack_from(">I", RPM, HEADER + 8)[0]


def assert_rejected_or_well_typed(content):
    about = parsed(rpm_file.read_metadata, content, FleetError)
    assert about is None or all(isinstance(text, str) for text in [about.name, about.arch] + about.files)


@examples
@given(damaged(RPM) | damaged(RPM, range(HEADER, INDEX_END)))
def test_a_damaged_header(content):
    assert_rejected_or_well_typed(content)


@pytest.mark.parametrize("number", [0, rpm_file.INT32, rpm_file.STRING, rpm_file.STRINGS, 0xFFFFFFFF])
def test_any_wrong_size_type_offset_or_count_in_the_header(number):
    for at in range(HEADER, INDEX_END, 4):
        assert_rejected_or_well_typed(RPM[:at] + struct.pack(">I", number) + RPM[at + 4 :])


def read_archive(path):
    with io.open(path, "rb") as stream:
        try:
            return [entry.content.read() for entry in rpm_file.entries(stream)]
        except ValueError:
            return None


@examples
@given(damaged(CPIO) | damaged(CPIO, range(110)))
def test_a_damaged_archive_yields_no_more_than_it_holds(content):
    assert len(b"".join(parsed(read_archive, content) or [])) <= len(content)


@pytest.mark.parametrize("at", [54, 94], ids=["file size", "name size"])
@pytest.mark.parametrize("number", [b"7fffffff", b"-0000001"])
def test_an_impossible_size_in_the_archive(at, number):
    assert parsed(read_archive, CPIO[:at] + number + CPIO[at + 8 :]) is None
