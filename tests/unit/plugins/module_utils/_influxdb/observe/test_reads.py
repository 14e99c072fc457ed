# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The choice of the reads, and the excuses for a loss. tests/integration/test_answers.py sends them to real servers."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.observe.reads import InfluxdbReads
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service import answers


class Api(object):
    """Has one shard, with a point in one measurement."""

    def __init__(self, version, measurement):
        self.version, self.measurement = version, measurement

    def shards(self):
        times = {"start": "1970-01-01T00:00:00Z", "end": "1970-01-05T00:00:00Z", "expiry": None}
        return [dict(times, id=1, database=u"db", policy=u"rp")]

    def names(self, database, policy):
        return database, policy

    def query(self, text, _database=None):
        if text.startswith("SHOW MEASUREMENTS"):
            return [{"name": self.measurement}]
        return [{"_name": self.measurement, "_tags": {}, "time": 1, u"v": 1}]


@pytest.mark.parametrize("measurement", [u"a b", u"a,b", u"a\\"])
def test_a_name_that_an_early_version_changes_at_a_restart_is_not_read(measurement):
    """After a restart, 0.11.1 serves the measurement a,b as a and a backslash."""

    def count(version):
        return len(list(InfluxdbReads(Api(version, measurement), None, lambda: False).choose()))

    assert (count([0, 11, 1]), count([1, 4, 3])) == (1, 2)


MISSING = answers.Loss(missing=["point"], changed=[], answer={}, error="")
CHANGED = answers.Loss(missing=[], changed=["point"], answer={}, error="")
FAILED = answers.Loss(missing=["point"], changed=[], answer={}, error="timeout")
LOCAL = {"1": {"1.tsm": 1}}


@pytest.mark.parametrize(
    "expected,loss,files,case",
    [
        (answers.UNEXPLAINED, MISSING, ["1.tsm"], {}),
        (answers.BY_CLIENT, MISSING, ["1.tsm", "1.tombstone"], {}),
        (answers.UNEXPLAINED, FAILED, ["1.tsm", "1.tombstone"], {}),
        (answers.UNEXPLAINED, MISSING, ["1.tsm", "2.tsm"], {}),
        (answers.BY_CLIENT, CHANGED, ["1.tsm", "2.tsm"], {}),
        (answers.NO_TRACE, MISSING, ["2.tsm"], {}),
        (answers.UNEXPLAINED, MISSING, ["2.tsm"], {"shards": ["1", "2"]}),
        (answers.BY_CLIENT, MISSING, ["1.tsm"], {"expiry": 1}),
        (answers.UNEXPLAINED, MISSING, ["1.tsm"], {"has_advanced": True}),
        (answers.BY_CLIENT, MISSING, ["1.tsm"], {"has_advanced": True, "shards": ["1", "2"]}),
        (answers.MIXED_VERSIONS, MISSING, [], {"is_mixed": True, "mark": {}}),
        (answers.UNEXPLAINED, MISSING, [], {"mark": {}}),
        (answers.UNEXPLAINED, MISSING, ["1.tsm"], {"is_mixed": True}),
    ],
)
def test_only_evidence_excuses_a_loss(tmpdir, expected, loss, files, case):
    """The shard 1 had the file 1.tsm, and is the only one that the server lists."""
    for name in files:
        tmpdir.join("data", "db", "rp", "1", name).write("x", ensure=True)
    directories = [str(tmpdir.join("data")), str(tmpdir.join("wal"))]
    reads = InfluxdbReads(Api([1, 8], u"m"), directories, lambda: case.get("has_advanced"), case.get("is_mixed"))
    request = {"database": "db", "policy": "rp", "shards": case.get("shards", ["1"]), "expiry": case.get("expiry")}
    assert reads.explain({"request": request, "mark": case.get("mark", LOCAL)}, loss) == expected


@pytest.mark.parametrize(
    "expected,loss,has_advanced",
    [(answers.BY_CLIENT, MISSING, True), (answers.UNEXPLAINED, MISSING, False), (answers.UNEXPLAINED, FAILED, True)],
)
def test_only_later_metadata_excuses_a_missing_database(expected, loss, has_advanced):
    assert InfluxdbReads(None, None, lambda: has_advanced).explain({"request": {}}, loss) == expected
