# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which changes of the metadata since a snapshot count as losses."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._evidence import sentences_of
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.verify import catalog
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.metastore_files import (
    database,
    message,
)

Snapshot = collections.namedtuple("Snapshot", ["dirs", "activity", "manifest"])
GONE = ['Database "b" is gone']


def meta_db(names, index, cluster_id=1):
    databases = [(5, database(name)) for name in names]
    return message((2, index), (3, cluster_id), (8, 0), (9, 0), *databases)


@pytest.mark.parametrize(
    ("captured", "live", "lost", "changed"),
    [
        (meta_db([b"a", b"b"], 5), meta_db([b"a", b"b", b"c"], 6), [], []),
        (meta_db([b"a", b"b"], 5), meta_db([b"a"], 6), [], GONE),
        (meta_db([b"a"], 5), meta_db([b"a"], 6), GONE, []),
        (meta_db([b"a"], 5), meta_db([b"a", b"b"], 6), [], []),
        (meta_db([b"a", b"b"], 5), meta_db([b"a"], 5), GONE, []),
        (meta_db([b"a", b"b"], 5), meta_db([b"a"], 6, cluster_id=2), GONE, []),
        (None, meta_db([b"a"], 6), GONE, []),
    ],
    ids=["added", "dropped", "gone at the start", "created again", "same counter", "another server", "no capture"],
)
def test_a_change_is_a_loss_unless_it_followed_the_start(tmpdir, captured, live, lost, changed):
    tmpdir.join("snapshot/meta.db").write_binary(meta_db([b"a", b"b"], 5), ensure=True)
    tmpdir.join("live/meta.db").write_binary(live, ensure=True)
    if captured:
        tmpdir.join("activity/meta.db").write_binary(captured, ensure=True)
    snapshot = Snapshot({"meta": str(tmpdir / "snapshot")}, str(tmpdir / "activity"), {"purpose": "upgrade"})
    losses, changes = catalog.compare([snapshot], {"meta": str(tmpdir / "live")})
    assert (sentences_of(losses), changes) == (lost, changed)
