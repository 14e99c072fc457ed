# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The compression probe, against this machine's dpkg."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import run_command
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.deb.compression import is_readable

pytestmark = pytest.mark.skipif(not os.path.exists("/usr/bin/dpkg-deb"), reason="needs dpkg")


@pytest.mark.parametrize("suffix", ["", ".gz", ".bz2", ".xz", ".lzma", ".zst"])
def test_supported_compression(suffix):
    assert is_readable("control.tar.gz data.tar" + suffix, run_command)


@pytest.mark.parametrize("members", ["control.tar.gz data.tar.lz4", "control.tar.bz2 data.tar.gz"])
def test_unsupported_compression(members):
    assert not is_readable(members, run_command)
