# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An operator's query never writes, and gets a closed time range."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial.statements import closed, validate


@pytest.mark.parametrize(
    "query",
    [
        "CREATE USER u WITH PASSWORD 'secret'",
        "/* SELECT */ DELETE FROM m",
        "-- only a comment",
        "EXPLAIN ANALYZE SELECT v FROM m",
        "SHOW DATABASES; DROP DATABASE db",
        "select v\ninto n from m",
        "SELECT v*1.5INTO n FROM m",
        "SELECT v/**/INTO n FROM m",
        "SELECT /'/ INTO n FROM /'/",
        "SELECT v*1./2 INTO n FROM /m/",
        "SELECT v -- '\nINTO n FROM m -- '",
        r"SELECT v FROM m WHERE t = '\\'; DROP DATABASE db --'",
    ],
)
def test_what_could_write_is_refused_without_its_text(query):
    with pytest.raises(FleetError, match="query 2 could write") as caught:
        validate([{"database": "db", "query": one} for one in ("SHOW SERIES", query)])
    assert "secret" not in str(caught.value)


@pytest.mark.parametrize(
    "queries",
    [
        "SHOW SERIES",
        ["SHOW SERIES"],
        [{"query": "SHOW SERIES"}],
        [{"query": "SHOW SERIES", "database": "db", "rp": "x"}],
    ],
)
def test_another_shape_is_refused(queries):
    with pytest.raises(FleetError, match="must be a dictionary"):
        validate(queries)


@pytest.mark.parametrize(
    ("query", "expected"),
    [
        ("SELECT v FROM m; -- all\r\n", "SELECT v FROM m WHERE time < @"),
        ("SHOW TAG KEYS WHERE time > now() - 1h", "SHOW TAG KEYS WHERE time > @ - 1h"),
        ("SELECT tz, fill FROM m tz('UTC')", "SELECT tz, fill FROM m WHERE time < @ tz('UTC')"),
        (
            "SELECT \"into\" FROM m where t='; now()' OR v limit 1",
            "SELECT \"into\" FROM m WHERE (t='; now()' OR v) AND time < @ limit 1",
        ),
        (
            "SELECT a/b FROM m WHERE t =~ /\\/ limit [(]/ LIMIT 1",
            "SELECT a/b FROM m WHERE (t =~ /\\/ limit [(]/) AND time < @ LIMIT 1",
        ),
        (
            "SELECT v FROM (SELECT v FROM m WHERE v>1 fill(0))",
            "SELECT v FROM (SELECT v FROM m WHERE v>1 fill(0)) WHERE time < @",
        ),
    ],
)
def test_a_query_that_reads_ends_at_one_time(query, expected):
    validate([{"database": "db", "query": query}])
    assert closed(query, 0) == expected.replace("@", "'1970-01-01T00:00:00Z'")


def test_all_refused_queries_are_named_with_their_cause():
    with pytest.raises(FleetError, match=r'1 \("copy"\) .* INTO.* 2 .* a semicolon'):
        validate(
            [
                {"name": "copy", "database": "db", "query": "SELECT v INTO n FROM m"},
                {"database": "db", "query": "SHOW A; SHOW B"},
            ]
        )


@pytest.mark.parametrize(
    ("condition", "problem"), [("$timeFilter", "variable"), ("t = 'a", "unclosed"), ('"t = 1', "unclosed")]
)
def test_a_query_that_no_version_can_run_is_refused(condition, problem):
    validate([{"database": "db", "query": "SELECT v FROM m WHERE t = '$a' OR t =~ /it's$/"}])
    with pytest.raises(FleetError, match=problem):
        validate([{"database": "db", "query": "SELECT v FROM m WHERE " + condition}])
