# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How the differential test decodes and compares responses."""

from __future__ import annotations

import socket
import threading

import pytest
from dbfleet_real.differential.differences import Outcome, aspects
from dbfleet_real.differential.protocol import HOST, Request, decode, send

ROWS = {"results": [{"series": [{"values": [[1, 2.5], [2, 3.5]]}]}]}
ERROR = {"results": [{"error": "not implemented"}]}


def ok(body, **details):
    return Outcome(200, body=body, **details)


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        pytest.param(ok(ROWS), ok(ROWS), set(), id="equal"),
        pytest.param(ok({"a": 1, "b": 2}), ok({"b": 2, "a": 1}), set(), id="order of members"),
        pytest.param(ok({"a": 1, "b": 2}), ok({"b": 3, "c": 1}), {"drops /a", "changes /b", "adds /c"}, id="members"),
        pytest.param(ok({"a": [1]}), ok({"a": [1.0]}), {"changes /a/#"}, id="an integer becomes a float"),
        pytest.param(ok([1]), ok([True]), {"changes /#"}, id="a number becomes a boolean"),
        pytest.param(ok([1, 2]), ok([2, 1]), {"reorders /"}, id="order of items"),
        pytest.param(ok([1, 2, 3]), ok([1, 3]), {"drops /#"}, id="fewer items"),
        pytest.param(ok([1, 1]), ok([1, 1, 1]), {"adds /#"}, id="a repeated item"),
        pytest.param(ok([1, 2, 3]), ok([3, 1]), {"changes /"}, id="fewer items in another order"),
        pytest.param(ok({"a": 1}), ok(""), {"changes /"}, id="no body"),
        pytest.param(ok(ROWS), ok(ERROR), {"now fails"}, id="an error with status 200"),
        pytest.param(ok(ROWS), ok({"chunks": [ROWS, ERROR]}), {"now fails"}, id="an error in a later chunk"),
        pytest.param(ok([["name"]]), ok([["error"], ["denied"]]), {"now fails"}, id="an error in CSV"),
        pytest.param(ok(ROWS), Outcome(0), {"now fails", "status 200 to 0"}, id="no response"),
        pytest.param(Outcome(403), ok(ROWS), {"now succeeds", "status 403 to 200"}, id="access widens"),
        pytest.param(
            ok({"results": [{"series": 1}, {"error": "a"}]}),
            ok({"results": [{"series": 2}, {"error": "a"}]}),
            {"changes /results/#/series"},
            id="the results beside a failed statement",
        ),
        pytest.param(
            Outcome(400, {"content-type": "a"}, {"error": "a"}),
            Outcome(422, {"content-type": "b"}, {"error": "b"}),
            {"status 400 to 422", "error: changes /error", "error: header content-type"},
            id="another error",
        ),
        pytest.param(ok("", headers={"etag": "a"}), ok(""), {"header etag"}, id="a header"),
        pytest.param(Outcome(400, stored=["a", "c"]), Outcome(400), {"stores less"}, id="the same error drops a batch"),
        pytest.param(
            ok("", stored=["2020"]), ok("", stored=["1970"]), {"stores less", "stores more"}, id="another value"
        ),
        pytest.param(ok("", removed=["a", "b"]), ok("", removed=["a"]), {"removes less"}, id="a partial delete"),
        pytest.param(ok("", removed=[]), ok("", removed=["a"]), {"removes more"}, id="a wider delete"),
    ],
)
def test_aspects(old, new, expected):
    assert aspects(old, new) == expected


@pytest.mark.parametrize(
    ("content", "content_type", "expected"),
    [
        (b'{"a": 1}\n', "application/json", {"a": 1}),
        (b'{"a": 1}\n{"a": 2}\n', "application/json", {"chunks": [{"a": 1}, {"a": 2}]}),
        (b'{"a": 1}\n{"a"', "application/json", '{"a": 1}\n{"a"'),
        (b'a,"b,c"\r\n', "text/csv; charset=utf-8", [["a", "b,c"]]),
        (b"404 page not found\n", "text/plain", "404 page not found\n"),
        (b"\xff", "application/octet-stream", "\\xff"),
        (b"", "application/json", ""),
    ],
)
def test_bodies_are_decoded_without_loss(content, content_type, expected):
    assert decode(content, content_type) == expected


def test_placeholders_are_encoded_only_in_the_target():
    request = Request("PUT", "/db/__OWN__", '{"id": "__OWN__", "tag": "__name__"}', {"Destination": "__OWN__"})
    expected = Request("PUT", "/db/a%2Fb", '{"id": "a/b", "tag": "__name__"}', {"Destination": "a/b"})
    assert request.filled({"OWN": "a/b"}) == expected


def test_a_refusal_counts_although_the_server_closes_before_it_has_read_the_body():
    def refuse():
        with listener.accept()[0] as connection:
            connection.recv(1024)
            connection.sendall(b"HTTP/1.1 401 Unauthorized\r\nContent-Length: 0\r\n\r\n")

    with socket.create_server((HOST, 0)) as listener:
        threading.Thread(target=refuse, daemon=True).start()
        assert send(listener.getsockname()[1], Request("PUT", "/", bytes(32 << 20))).status == 401
