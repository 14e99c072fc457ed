# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The controller's package readers on damaged variants of packages built by dpkg-deb and rpmbuild."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._sources.reading import read_package
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils.damage import damaged, examples, parsed
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils.recording import FIXTURES

PACKAGES = {
    file.name: file.read_bytes() for file in Path(FIXTURES, "packages").iterdir() if file.suffix in (".deb", ".rpm")
}


def description(path):
    return replace(read_package(path), path="", sha256="", size=0)


@pytest.mark.parametrize("name", sorted(PACKAGES))
@examples
@given(data=st.data())
@pytest.mark.slow
def test_a_damaged_package_is_rejected_or_reads_the_same(name, data):
    found = parsed(description, data.draw(damaged(PACKAGES[name])), FleetError)
    assert found is None or found == parsed(description, PACKAGES[name])


@pytest.mark.parametrize("name", sorted(PACKAGES))
@examples
@given(data=st.data())
def test_a_truncated_package_is_rejected(name, data):
    """The last byte of a .deb may be padding."""
    length = data.draw(st.sampled_from(range(len(PACKAGES[name]) - 1)))
    assert parsed(description, PACKAGES[name][:length], FleetError) is None
