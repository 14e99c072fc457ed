# -*- coding: utf-8 -*-
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import threading

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api import changes, client
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError

try:
    from http.server import BaseHTTPRequestHandler, HTTPServer
except ImportError:  # Python 2.7
    from BaseHTTPServer import BaseHTTPRequestHandler, HTTPServer

pytest.importorskip("requests")

# As CouchDB 3.3.3 answers, but for the length of the sequences.
HEAD = u'{"results":[\n'
ROWS = [
    u'{"seq":"1-g1A","id":"conf","changes":[{"rev":"1-bb"},{"rev":"2-cc"}]}',
    u'{"seq":null,"id":"dead","changes":[{"rev":"1-dd"}],"deleted":true}',
    u'{"seq":null,"id":"ü/+ %x ],\\n","changes":[{"rev":"1-ee"}]}',
]
TAIL = u'\n],\n"last_seq":"3-g1B","pending":0}\n'
FEED = (HEAD + u",\r\n".join(ROWS) + TAIL).encode("utf-8")


@pytest.mark.parametrize("size", list(range(12, 40)) + [100, len(FEED) - 1, len(FEED), 1 << 20])
@pytest.mark.parametrize("is_cluster", [True, False])
def test_a_feed_is_read_in_pieces_of_any_size(size, is_cluster):
    pieces = list(changes.read(io.BytesIO(FEED if is_cluster else FEED.replace(b"\r", b"")), size))
    assert [row["id"] for rows, _seq, _end in pieces for row in rows] == ["conf", "dead", u"ü/+ %x ],\n"]
    assert pieces[-1][1:] == ("3-g1B", True)
    assert {sequence for _rows, sequence, is_end in pieces if not is_end} <= {"1-g1A", None}


@pytest.mark.parametrize(
    ("last", "expected"), [(b'"0-g1A","pending":0', "0-g1A"), (b"0", 0), (b'[0,"g1A"]', [0, "g1A"])]
)
def test_an_empty_feed(last, expected):
    assert list(changes.read(io.BytesIO(b'{"results":[\n\n],\n"last_seq":' + last + b"}\n"), 100)) == [
        ([], expected, True)
    ]


@pytest.mark.parametrize(
    "text",
    [
        b"",
        b"<html>",
        FEED[: len(FEED) - len(TAIL)],
        FEED[: len(FEED) - 12],
        (HEAD + ROWS[0] + u'\n\n{"error":"timeout","reason":"x"}\n').encode("utf-8"),
    ],
)
def test_incomplete_feed_is_rejected(text):
    with pytest.raises(ValueError):
        list(changes.read(io.BytesIO(text), 100))


class Feeds(BaseHTTPRequestHandler):
    """Sends one part of a feed for each request, in chunks, and cuts the connection where the last one is missing."""

    protocol_version = "HTTP/1.1"

    def do_GET(self):
        since, _and, _mark = self.path.rpartition("since=")[2].partition("&")
        self.server.asked.append(since)
        text, is_cut = self.server.parts.pop(0) if len(self.server.parts) > 1 else self.server.parts[0]
        self.send_response(200)
        self.send_header("Transfer-Encoding", "chunked")
        # Else the client may send its next request where nobody reads it any more.
        self.send_header("Connection", "close")
        self.end_headers()
        for line in text.encode("utf-8").splitlines(True):
            self.wfile.write("{0:x}\r\n".format(len(line)).encode("ascii") + line + b"\r\n")
        if not is_cut:
            self.wfile.write(b"0\r\n\r\n")

    def log_message(self, *arguments):
        pass


@pytest.fixture
def server():
    found = HTTPServer(("127.0.0.1", 0), Feeds)
    found.asked = []
    thread = threading.Thread(target=found.serve_forever, args=(0.01,))
    thread.start()
    yield found
    found.shutdown()
    thread.join()
    found.server_close()


def follow(server, retries, pauses):
    params = dict.fromkeys(client.ARGUMENTS)
    params.update(host="127.0.0.1", port=server.server_port, auth="basic", timeout=20, retries=0)
    found = changes.follow(client.connect(params), "db", 0, retries, pauses.append)
    return [(row["id"], sequence) for rows, sequence in found for row in rows]


def test_interrupted_feed_resumes(server, monkeypatch):
    monkeypatch.setattr(changes, "PIECE", 60)
    rest = u'{"results":[\n' + ROWS[2] + TAIL
    server.parts = [
        (HEAD + u",\n".join(ROWS[:2] * 3) + u",\n", True),
        (HEAD + ROWS[1] + u"\n\n{}", False),
        (rest, False),
    ]
    pauses = []
    found = follow(server, 2, pauses)
    assert dict(found)[u"ü/+ %x ],\n"] == "3-g1B" and found[0] == ("conf", "1-g1A")
    assert server.asked == ["0", "1-g1A", "1-g1A"] and len(pauses) == 2


@pytest.mark.parametrize(("is_cut", "reason"), [(True, "unreachable"), (False, "server")])
def test_a_feed_that_never_gets_further_is_a_failure(server, is_cut, reason, monkeypatch):
    """The feed returns rows on every attempt."""
    monkeypatch.setattr(changes, "PIECE", 60)
    server.parts = [(HEAD + ROWS[1] + u",\n" + ROWS[1] + u",\n", is_cut)]
    pauses = []
    with pytest.raises(FleetError) as caught:
        follow(server, 2, pauses)
    assert caught.value.facts["reason"] == reason
    assert len(server.asked) == 3 and len(pauses) == 2
