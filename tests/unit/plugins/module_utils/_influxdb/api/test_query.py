# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api import query
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.client import Client
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.responses import Response, answer

BUSY = "max-concurrent-queries limit exceeded(1, 1)"
ROW = answer(["a"], [[1]])


def error(text):
    return json.dumps({"results": [{"error": text}]})


class Bodies(object):
    """A transport for the library's client that returns these bodies in turn."""

    def __init__(self, *bodies):
        self.left = list(bodies)

    def request(self, *_arguments, **_options):
        return Response({}, [self.left.pop(0).encode("ascii")])


def client_of(*bodies):
    return Client(Bodies(*bodies), "http://db:8086", None, 5)


@pytest.mark.parametrize(
    ("text", "is_limit", "is_busy"),
    [
        ("max-select-series limit exceeded: (4/1)", True, False),
        ("max-select-buckets limit exceeded: (9/1)", True, False),
        ("max select point count exceeded: 9 points", True, False),
        ("query-timeout limit exceeded", True, False),
        ("query interrupted", True, False),
        ("max concurrent queries reached", True, True),
        (BUSY, True, True),
        ("database not found: authentication", False, False),
    ],
)
def test_limits_are_recognized(text, is_limit, is_busy):
    with pytest.raises(query.QueryFailed) as caught:
        list(query.parse_series([error(text).encode("ascii")], "SHOW USERS"))
    assert (caught.value.is_limit, caught.value.is_busy) == (is_limit, is_busy)


def test_the_library_client_waits_for_a_query_slot():
    assert [row["a"] for row in client_of(error(BUSY), error(BUSY), ROW).query(u"SHOW USERS")] == [1]
    client_of(error(BUSY), "{}").execute(u"CREATE DATABASE a", "a statement")


def test_a_query_is_not_retried_after_its_first_row():
    with pytest.raises(query.QueryFailed):
        client_of(ROW + error(BUSY), ROW).query(u"SHOW USERS")


def test_waiting_for_a_query_slot_ends_with_the_name_of_the_setting():
    slept = []

    def rejected():
        raise query.QueryFailed(BUSY)

    with pytest.raises(FleetError, match="raise max-concurrent-queries"):
        query.retried(rejected, 600, (), lambda: sum(slept), slept.append)
    assert slept[0] == 0.05 and 600 <= sum(slept) < 610 and len(slept) < 1000


def test_only_a_syntax_error_is_a_parse_error():
    assert client_of(error("error parsing query: found dbfleet_end, expected SELECT")).parse_error(u"SHOW USERS") == ""
    assert client_of(error("error parsing query: found LIMIT")).parse_error(u"SHOW USERS") == "found LIMIT"
    with pytest.raises(query.QueryFailed):
        client_of(error("timed out")).parse_error(u"SHOW USERS")


def test_a_qualified_name_is_quoted_in_parts():
    assert query.quote(u"a.b", b"\xc3\xa9") == u'"a.b"."\xe9"'


@pytest.mark.parametrize("statement", [u"SHOW DATABASES", u"SELECT * FROM m WHERE time = 0"])
@pytest.mark.parametrize("body", ["", "\n", "{}", '{"status": "ok"}'])
def test_a_response_without_results_is_not_an_empty_list(statement, body):
    assert client_of('{"results":[{}]}').query(statement) == []
    with pytest.raises(query.QueryFailed, match="the response is empty"):
        client_of(body).query(statement)
