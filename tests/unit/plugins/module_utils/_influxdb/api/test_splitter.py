# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which tags divide a measurement, and into how many parts. tests/integration/test_bulk_reads.py uses real servers."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api import splitter
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.query import QueryFailed
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.selection import Selection

WHOLE = Selection.of((u"db", u"rp"), u"m", 0, 10**9)


class Server(object):
    """Has 64 series of 200 fields, and any others."""

    def __init__(self, template=u"m,host={0}", others=(), version="1.3.9", error=None):
        self.keys = [template.format(number, number % 2) for number in range(64)] + list(others)
        self.version = version
        self.error = error
        self.asked = []

    def ping(self):
        return {"version": self.version}

    def stream(self, text, _database):
        self.asked.append(text)
        if self.error:
            raise QueryFailed(self.error)
        if text.startswith("SHOW SERIES"):
            return [{"key": key} for key in self.keys]
        return [{"_name": u"m", "fieldKey": u"f{0}".format(number)} for number in range(200)]


@pytest.mark.parametrize(
    ("version", "template", "others", "tags"),
    [
        ("1.3.9", u"m,host={0},zone={1}", [u"m,zone=0"], {u"host"}),
        ("0.11.1", u"m,host={0},zone={1}", [u"m,zone=0"], {u"zone"}),
        ("1.3.9", u"m,f1={0},zone={1}", [], {u"f1"}),
        ("0.11.1", u"m,f1={0},zone={1}", [], {u"zone"}),
        ("1.3.9", u"m,_name={0},Time={0},zone={1}", [], {u"zone"}),
    ],
)
def test_few_tags_divide_and_only_those_that_the_version_can_select(version, template, others, tags):
    parts = splitter.Splitter(Server(template, others, version)).parts(WHOLE)
    assert {test.tag for part in parts for test in part.tests} == tags


def test_another_shard_group_needs_no_further_listing():
    server = Server()
    dividing = splitter.Splitter(server)
    assert len(dividing.parts(WHOLE)) == len(dividing.parts(WHOLE._replace(start=5))) > 6
    assert len(server.asked) == 3


def test_a_read_of_fewer_fields_takes_more_series():
    assert len(splitter.Splitter(Server()).parts(WHOLE, field_count=50)) == 2


def test_the_number_of_parts_is_bounded(monkeypatch):
    monkeypatch.setattr(splitter, "SMALLEST_SHARE", 2)
    assert 2 <= len(splitter.Splitter(Server()).parts(WHOLE)) <= 4


def test_the_length_of_a_condition_is_bounded():
    parts = splitter.Splitter(Server(u"m,tag{0}=x")).parts(WHOLE)
    assert max(len(part.tests) for part in parts) == splitter.MOST_TESTS


def test_a_rejected_listing_fails_a_read_only_if_the_server_is_busy():
    assert splitter.Splitter(Server(error="max-select-series limit exceeded")).parts(WHOLE) == [WHOLE]
    with pytest.raises(QueryFailed):
        splitter.Splitter(Server(error="max-concurrent-queries limit exceeded")).parts(WHOLE)
