# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The conditions that cover the values of a tag."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.verify import tag_control, tag_index
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.verify.task import Paused


@pytest.mark.parametrize(
    ("values", "conditions"),
    [
        ([u"b", u"a"], [u"='a'", u"='b'"]),
        (
            [u"h{0}".format(digit) for digit in range(10)],
            [u"=~/(?s)^.{1}[19]/"]
            + [u"=~/(?s)^.{{1}}[{0}]/".format(digit) for digit in range(2, 8)]
            + [u"=~/(?s)^.{1}[^19234567]|^.{1,1}$/"],
        ),
        ([u"-" * length for length in range(1, 10)], [u"=~/(?s)^.{0}./"]),
    ],
    ids=["few values", "by the second character", "no letter or digit"],
)
def test_the_values_of_a_tag_are_covered_by_a_few_conditions(values, conditions):
    assert [condition for condition, _pattern in tag_index.groups(set(values))] == conditions


class ImpatientTask(object):
    """A task whose every step is too late."""

    def __init__(self):
        self.memo = {}

    def pace(self, size):
        pass

    def step(self):
        raise Paused()


def test_the_search_for_a_control_pauses_and_reads_each_shard_once(monkeypatch):
    controls = {"db/rp/1": {}, "db/rp/2": {}, "db/rp/3": {"host": "a"}}
    monkeypatch.setattr(
        tag_control, "in_shard", lambda _api, _database, _policy, _dirs, shard, _pace: controls.pop(shard)
    )
    arguments = (None, ImpatientTask(), "db", "rp", {}, sorted(controls))
    for _shard in range(2):
        with pytest.raises(Paused):
            tag_index._find_control(*arguments)
    assert tag_index._find_control(*arguments) == {"host": "a"}


def test_the_search_for_a_control_counts_towards_the_bandwidth(tmpdir):
    tmpdir.join("wal/db/rp/1/_00001.wal").write_binary(b"\1\0\0", ensure=True)
    dirs = {part: str(tmpdir / part) for part in ("data", "wal")}
    sizes = []
    assert tag_control.in_shard(None, "db", "rp", dirs, "db/rp/1", sizes.append) == {}
    assert sum(sizes) == 3
