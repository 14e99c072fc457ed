# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The metastore parser and the Bolt reader on damaged files of real servers."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats import meta_file as metastore
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats import shards
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils.damage import (
    archived,
    damaged,
    examples,
    fixture,
    parsed,
)

METASTORES = {"meta.00": fixture("metastore/meta-0.11.1.00"), "meta.db": archived("tsm/shard-1.8.10.tar.gz")["meta.db"]}
FILES = archived("influxdb/datadir-0.10.3.tar.gz")
BOLT = {
    kind: min((content for name, content in FILES.items() if "data/db_{0}/".format(kind) in name), key=len)
    for kind in ("b1", "bz1")
}
PAGE = 4096


@pytest.mark.parametrize("name", sorted(METASTORES))
@examples
@given(data=st.data())
def test_a_damaged_metastore_is_rejected_or_consistent(name, data):
    found = parsed(metastore.load, data.draw(damaged(METASTORES[name])), FleetError, name)
    assert found is None or all(shard[2] <= found["max_shard_id"] for shard in metastore.shards_of(found))


@pytest.mark.parametrize("name", sorted(METASTORES))
@examples
@given(data=st.data())
def test_a_truncated_metastore_is_rejected(name, data):
    length = data.draw(st.sampled_from(range(len(METASTORES[name]))))
    assert parsed(metastore.load, METASTORES[name][:length], FleetError, name) is None


@pytest.mark.parametrize("kind", sorted(BOLT))
@examples
@given(data=st.data())
def test_a_damaged_bolt_file_still_gets_a_format(kind, data):
    root = BOLT[kind].rindex(b"format") // PAGE
    headers = [page * PAGE + offset for page in (0, 1, root) for offset in range(96)]
    assert parsed(shards.file_format, data.draw(damaged(BOLT[kind], headers))) in ("b1", "bz1", "unknown")


@pytest.mark.parametrize("offset", [12, 36], ids=["page length", "root page"])
def test_a_bolt_page_beyond_the_file_is_not_read(offset):
    content = bytearray(BOLT["bz1"])
    assert parsed(shards.file_format, content) == "bz1"
    for at in range(offset, len(content), PAGE):
        content[at : at + 4] = b"\xff" * 4
    content[72:80] = content[PAGE + 72 : PAGE + 80] = bytearray(8)  # without checksums, the meta pages count as intact
    assert parsed(shards.file_format, content) == "unknown"
