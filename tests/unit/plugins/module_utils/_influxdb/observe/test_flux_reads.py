# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The choice of the Flux reads, and their responses. tests/integration/test_answers.py sends them to servers."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import struct

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats.protobuf import encode
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.observe import flux_reads
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.v2 import flux
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service import answers

FLOAT, INTEGER = 1, 2
DELETION = b""


def definition(measurement, value_type):
    return encode(1, encode(1, measurement) + encode(2, encode(1, b"v") + encode(2, value_type)))


def log(*entries):
    return b"".join(struct.pack("<Q", len(entry)) + entry for entry in entries)


class Server(object):
    """Has a shard for 1971 and one for 1972, in which every field has a point. The first has lost the measurement door."""

    def __init__(self, root):
        self.hides = lambda _script: False
        self.old, self.new = [root.ensure_dir("data", "b", "autogen", number) for number in "12"]
        others = [definition(prefix + b"x" * length, FLOAT) for prefix in (b"a", b"z") for length in range(50)]
        self.old.join("fields.idx").write_binary(b"\0\6\1\3" + definition(b"door", INTEGER))
        self.old.join("fields.idxl").write_binary(log(DELETION))
        self.new.join("fields.idxl").write_binary(log(definition(b"door", FLOAT), *others))
        self.source = flux_reads.Influxdb2Reads(self, [str(root / "data"), str(root / "wal")], lambda: True)

    def shards(self):
        year = "197{0}-01-01T00:00:00Z".format
        common = {"database": "b", "policy": "autogen", "expiry": None}
        return [dict(common, id=number, start=year(number), end=year(number + 1)) for number in (1, 2)]

    def stored_buckets(self):
        return {"b": {"name": "bucket", "orgID": "o"}}

    def names(self, _database, _policy):
        return None

    def query(self, _text):
        return []

    def flux_rows(self, _organization, script):
        return [] if self.hides(script) else [{"_time": u"1972-06-01T00:00:00Z", "_value": u"2.5"}]

    def measurements(self):
        return [read["request"]["measurement"] for read in answers.record(self.source)["reads"]]


@pytest.fixture
def server(tmpdir, monkeypatch):
    monkeypatch.setattr(answers, "SECONDS", -1)
    monkeypatch.setattr(flux_reads, "SEARCH_SECONDS", 3600)
    return Server(tmpdir)


def test_the_fields_that_a_deletion_endangers_come_before_the_sample(server):
    assert server.measurements() == ["door", "a"]
    server.old.join("fields.idxl").write_binary(log(DELETION, definition(b"later", FLOAT)) + log(b"incomplete")[:-1])
    assert server.measurements() == ["door", "later"]
    server.old.join("fields.idxl").remove()
    assert server.measurements() == ["a"]


@pytest.mark.parametrize(("hidden", "is_excused"), [("start: 1971", False), ("stop: 1973", False), ("door", True)])
def test_a_delete_does_not_excuse_a_point_that_only_a_wide_range_misses(server, hidden, is_excused):
    read = answers.record(server.source)["reads"][0]
    server.new.join("1.tombstone").write("x")
    server.hides = lambda script: hidden in script
    comparison = answers.Comparison([read])
    comparison.ask(server.source)
    assert "missing" in comparison.sides()[1][read["name"]]
    assert comparison.is_edit(read["name"]) == is_excused


@pytest.mark.parametrize(
    ("shard", "is_empty", "cause"),
    [("3", False, answers.BY_CLIENT), ("3", True, answers.UNEXPLAINED), ("2", False, answers.UNEXPLAINED)],
)
def test_a_shard_may_be_dropped_during_a_conversion_but_must_keep_its_mapping(server, shard, is_empty, cause):
    server.is_empty = lambda: is_empty
    converted = flux_reads.Influxdb2Reads(server, ["data", "wal"], has_advanced=lambda: False)
    recorded = {"request": {"database": "db", "policy": "rp", "shards": [shard], "expiry": None}, "mark": {}}
    assert converted.explain(recorded, answers.Loss(["point"], [], {}, "not found")) == cause


def test_what_was_not_read_is_reported(server, monkeypatch):
    def first_error():
        return answers.record(server.source)["errors"][0]

    server.hides = lambda _script: True
    assert "Flux returned no point" in first_error()
    server.hides = lambda _script: list(flux.rows_of([b'{"message": "path not found"}']))
    assert "path not found" in first_error()
    monkeypatch.setattr(flux_reads, "SEARCH_SECONDS", -1)
    assert 'no time was left for Flux queries, from field "v" of door' in first_error()
    server.old.join("fields.idx").write("not an index")
    assert "is damaged" in first_error()


def test_tables_are_read_in_pieces_of_any_size():
    body = b',result,table,_value\r\n,_result,0,"{a\r\n\r\n\xc3\xbc"\r\n\r\n,result,table,table\r\n,_result,1,\xff\0\r\n\r\n'
    pieces = [body[position : position + 1] for position in range(len(body))]
    assert list(flux.rows_of(pieces)) == [{"_value": u"{a\r\n\r\n\xfc"}, {"table": u"\ufffd"}]


@pytest.mark.parametrize(
    ("body", "error"),
    [
        (b",result,table,a\r\n,_result,0,1\r\n\r\n,error,reference\r\n,out of memory,\r\n", "out of memory"),
        (b",result,table,a\r\n,_result,0,1", "incomplete"),
        (b"<html>\n", "not a table"),
        (b"{", "not a table"),
    ],
)
def test_a_failure_is_no_result(body, error):
    with pytest.raises(FleetError, match=error):
        list(flux.rows_of([body]))


def test_a_name_stays_text():
    assert flux.literal('\\"${a}$') == r'"\\\"\${a}$"'
