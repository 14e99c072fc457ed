# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import json
import socket

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.legacy import client
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.legacy.connection import connect
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.legacy.server import (
    HEADER,
    LONG_TERM,
    PASSWORD,
    Node,
    Running,
)


@pytest.fixture
def running():
    with Running(Node()) as found:
        yield found


@pytest.fixture
def closed_port():
    """Yield a port that refuses connections. It stays bound, so no other program can listen on it."""
    with contextlib.closing(socket.socket()) as reserved:
        reserved.bind(("127.0.0.1", 0))
        yield reserved.getsockname()[1]


def failure(function, *arguments):
    with pytest.raises(FleetError) as caught:
        function(*arguments)
    return caught.value


@pytest.mark.parametrize("release", ["0.7.3", "0.8.3"])
def test_the_version_is_read_without_credentials(running, release):
    running.node.release = release
    assert connect(running.params()).version() == release
    assert running.seen == [("/ping", None)]


def test_a_server_that_does_not_say_its_version_is_reported(running):
    running.node.release = ""
    assert failure(connect(running.params()).version).facts["reason"] == "server"


def test_credentials_are_in_the_header(running, monkeypatch, closed_port):
    monkeypatch.setenv("http_proxy", "http://127.0.0.1:{0}".format(closed_port))
    assert connect(running.params()).databases() == ["other", "test"]
    assert running.seen == [("/db", HEADER)]


@pytest.mark.parametrize("changes", [{"password": "with:colon"}, {"username": "a:b", "password": "with:colon"}])
def test_a_colon_which_these_versions_cannot_read_in_the_header_goes_into_the_query(running, changes):
    connect(running.params(**changes)).databases()
    [(path, header)] = running.seen
    assert header is None and path.endswith("p=with%3Acolon")


def test_a_password_in_the_query_is_in_no_error(running, closed_port):
    params = running.params(password="secret:word")
    error = failure(connect(params).databases)
    assert error.facts["reason"] == "credentials"
    assert "secret" not in str(error) and "secret" not in repr(error.facts)
    error = failure(connect(dict(params, port=closed_port)).databases)
    assert error.facts["reason"] == "unreachable" and "secret" not in str(error) and "refused. Expected" in str(error)


@pytest.mark.parametrize("changes", [{"username": None, "password": None}, {"password": "wrong"}])
def test_refused_credentials_are_reported(running, changes):
    error = failure(connect(running.params(**changes)).databases)
    assert error.facts["reason"] == "credentials" and "cluster administrator" in str(error)
    assert PASSWORD not in str(error)


@pytest.mark.parametrize(
    ("code", "text", "reason", "words"),
    [
        (400, "Database 'nosuchdb' doesn't exist.", "database", "create the database"),
        (400, "Shard space long_term exists for db test", "exists", "run again"),
        (400, "Shard space must have a name", "name", "set name"),
        (400, "A regex is required for a shard space", "regex", "set regex"),
        (400, "Error parsing regex: error parsing regexp: missing closing ]: `[`", "regex", "RE2"),
        (400, "Rat.Scan: invalid syntax", "duration", "correct retention_policy or shard_duration"),
        (500, "unexpected EOF", "server", "proxy"),
        (500, "EOF", "server", "proxy"),
        (400, "invalid character 'b' looking for beginning of object key string", "server", "proxy"),
        (404, "404 page not found\n", "release", "0.8.0 to 0.8.3"),
        (405, "Method Not Allowed\n", "server", "host and port"),
        (401, "Invalid username/password", "credentials", "users of a database"),
        (400, "Bad auth value", "credentials", "user name and password"),
        (401, "anything", "credentials", "cluster administrator"),
        (406, "", "server", "nothing"),
    ],
)
def test_plain_text_errors_get_a_reason(running, code, text, reason, words):
    running.node.answers["POST", "/cluster/shard_spaces/test"] = (code, text)
    error = failure(connect(running.params()).create_space, "test", LONG_TERM)
    assert error.facts["reason"] == reason and words in str(error)
    assert "responded with {0} to POST /cluster/shard_spaces/test".format(code) in str(error) and text.strip() in str(
        error
    )


def test_an_empty_object_means_a_running_migration(running):
    running.node.migrating = [(202, ""), (403, "{}"), (400, "{}")]
    migrate = connect(running.params()).migrate
    assert (migrate("0s"), migrate("1s")) == (True, False)
    assert failure(migrate, "banana").facts["reason"] == "pause"
    assert running.node.pauses == ["0s", "1s", "banana"]


def test_invalid_json_is_reported(running):
    running.node.answers["GET", "/db"] = (200, "<html>")
    assert failure(connect(running.params()).databases).facts["reason"] == "server"


def test_queries_use_microseconds(running):
    running.node.answers["GET", "/db/test/series"] = (
        200,
        '[{"name":"cpu","columns":["time","count"],"points":[[0,26000]]}]',
    )
    found = connect(running.params()).query("test", u'select count("v\xe9") from /.*/ where time < 1u')
    assert found == [{"name": "cpu", "columns": ["time", "count"], "points": [[0, 26000]]}]
    statement = "select+count%28%22v%C3%A9%22%29+from+%2F.%2A%2F+where+time+%3C+1u"
    assert running.seen[0][0] == "/db/test/series?q={0}&time_precision=u".format(statement)


@pytest.mark.parametrize("statement", ["select * from cpu", "select * from /.*/ where time > 1s limit 10000"])
def test_an_unbounded_statement_is_not_sent(running, statement):
    with pytest.raises(FleetError, match="could harm a live server"):
        connect(running.params()).query("test", statement)
    assert not running.seen


@pytest.mark.parametrize(
    "text", ["Couldn't look up columns", "Couldn't find series: cpu", "Couldn't look up columns for series: cpu"]
)
def test_a_series_that_the_server_does_not_know_is_an_empty_response(running, text):
    running.node.answers["GET", "/db/test/series"] = (400, text)
    assert connect(running.params()).query("test", "select * from /cpu/ limit 1") == []


@pytest.mark.parametrize(
    ("code", "text"), [(500, "Couldn't look up columns"), (400, "Error at 1:5. syntax error"), (200, "[")]
)
def test_a_query_error_is_not_an_empty_result(running, code, text):
    running.node.answers["GET", "/db/test/series"] = (code, text)
    assert failure(connect(running.params()).query, "test", "list series").facts["reason"] == "server"


def test_continuous_queries_are_their_texts(running):
    text = "select mean(value) from cpu group by time(1h) into cpu.1h"
    table = {"name": "continuous queries", "columns": ["time", "id", "query"], "points": [[0, 1, text]]}
    running.node.answers["GET", "/db/test/series"] = (200, json.dumps([table]))
    assert connect(running.params()).continuous_queries("test") == [text]


@pytest.mark.parametrize(
    ("version", "oldest", "good"),
    [
        ("0.7.3", (0, 7), True),
        ("0.8.9", (0, 7), True),
        ("0.7.3", (0, 8), False),
        ("0.9.0", (0, 7), False),
        ("1.4.3", (0, 7), False),
        ("new", (0, 7), False),
    ],
)
def test_only_legacy_versions_are_accepted(version, oldest, good):
    if good:
        client.require_legacy(version, oldest)
    else:
        assert failure(client.require_legacy, version, oldest).facts == {"reason": "release", "version": version}


@pytest.mark.parametrize("name", ["", "a/b", None])
def test_a_name_that_would_change_the_path_is_refused(name):
    assert failure(client.segment, name).facts["reason"] == "name"


def test_other_names_are_quoted():
    assert client.segment(u"m\xe9 1?") == "m%C3%A9%201%3F"
