# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The bolt files that the collection writes pass bbolt's own check."""

from __future__ import annotations

import random

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats import bolt
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.v2.upgraded_server import Server
from dbfleet_lab.loopback import bbolt


def random_bucket(choose, depth):
    """Return a bucket that may be empty, or need overflow pages and several levels of branches."""
    bucket = bolt.Bucket()
    for _item in range(choose.choice([0, 1, 2, 3, 300])):
        key = choose.randbytes(choose.choice([1, 16, 1500, 5000]))
        bucket[key] = choose.randbytes(choose.choice([0, 20, 4048, 9000]))
    for number in range(depth):
        bucket[b"inner %d" % number] = random_bucket(choose, depth - 1)
    return bucket


@pytest.mark.parametrize("seed", range(8))
def test_any_tree_passes(tmp_path, seed):
    root = bolt.Bucket({b"top": random_bucket(random.Random(seed), depth=3)})
    file = tmp_path / "file.bolt"
    file.write_bytes(bolt.encode(root, transaction=seed + 1))
    assert bbolt.check(file) == "OK"


def test_real_metadata_passes_as_a_saved_copy_and_after_a_rollback(tmpdir):
    server = Server(tmpdir).migrate()
    assert server.undo()
    assert bbolt.check(tmpdir / "backup/metadata/influxd.bolt") == "OK"
    assert bbolt.check(server.dirs["bolt"]) == "OK"


def test_the_check_finds_a_leaked_page_which_our_reader_accepts(tmp_path, monkeypatch):
    monkeypatch.setattr(bolt, "FIRST_DATA_PAGE", bolt.FIRST_DATA_PAGE + 1)
    file = tmp_path / "file.bolt"
    file.write_bytes(bolt.encode(bolt.Bucket({b"top": bolt.Bucket()}), transaction=1))
    assert "unreachable" in bbolt.check(file)
