# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The formats of the request log, and the statements in it."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.clients import request_log, routes

HEAD = u"10.0.0.7, 10.0.0.8,::1 - j\xfcrgen m [01/Jan/2026:05:30:00 +0530] "


@pytest.mark.parametrize(
    "text",
    [
        "[http] 2026/01/01 05:30:00 " + HEAD + "GET /query?q=SHOW+USERS HTTP/1.1 200 5 - My agent/1 id 1.2ms",
        "[httpd] " + HEAD + '"GET /query?q=show%20users HTTP/1.1" 200 5 "-" "My agent/1" id 12',
        HEAD + '"POST /query HTTP/2.0 {\'q\': \'SHOW\nUSERS -- " 401 0 "x"\n\'}" 200 5 "-" "My agent/1" id 12',
    ],
)
def test_every_format_gives_the_same_request(text):
    lines = ['ts=1 lvl=info query="' + text.replace("\n", " ")] + text.split("\n") + ["panic"]
    [request] = request_log.entries(reversed(lines))
    assert (request.time, request.status, request.agent) == (1767225600, 200, "My agent/1")
    assert request_log.address(request) == "10.0.0.7 via ::1"
    assert routes.endpoints_of_query(request_log.parameter(request, "q")) == ["SHOW USERS"]


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("SELECT \" into \" FROM m WHERE t = '; DROP USER x' AND u =~ / into /", ["/query"]),
        ('select mean(v)into"n" from m; DROP MEASUREMENT m', ["/query", "SELECT INTO"]),
        ("SHOW SERIES EXACT CARDINALITY", ["/query"]),
        ("/* the job's\n name */ DROP SERIES FROM /.*/; /* b */ SHOW USERS", ["DROP SERIES", "SHOW USERS"]),
        ("SELECT*INTO n FROM m", ["SELECT INTO"]),
    ],
)
def test_only_keywords_name_a_statement(text, expected):
    assert routes.endpoints_of_query(text) == expected


@pytest.mark.parametrize(
    "line",
    [
        'ts=2026-01-01T00:00:00Z lvl=info msg="Starting HTTP service" log_id=0 service=httpd authentication=%s',
        '{"lvl":"info","msg":"Starting HTTP service","log_id":"0","service":"httpd","authentication":%s}',
        "[I] 2026-01-01T00:00:00Z Authentication enabled:%s service=httpd",
    ],
)
def test_a_start_says_whether_logins_were_required(line):
    assert [start.requires_login for start in request_log.entries([line % "true", line % "false"])] == [True, False]
