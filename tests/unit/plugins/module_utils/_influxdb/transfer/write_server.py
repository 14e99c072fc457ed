# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A server that keeps what is written to it, with the error responses of InfluxDB 1.8.10 and InfluxDB Cluster 1.2.0."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import re
import threading
import zlib

try:
    from http.server import BaseHTTPRequestHandler, HTTPServer
    from socketserver import ThreadingMixIn
    from urllib.parse import parse_qs, urlsplit
except ImportError:  # Python 2.7
    from BaseHTTPServer import BaseHTTPRequestHandler, HTTPServer
    from SocketServer import ThreadingMixIn
    from urlparse import parse_qs, urlsplit

from ansible.module_utils.common.text.converters import to_text


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self):
        self.server.heads.append((self.path, self.headers.get("Authorization")))
        asked = parse_qs(urlsplit(self.path).query)
        self.answer(200, self.server.shown(to_text(asked["q"][0])))

    def do_POST(self):
        body = zlib.decompress(self.rfile.read(int(self.headers["Content-Length"])), 16 + zlib.MAX_WBITS)
        asked = parse_qs(urlsplit(self.path).query)
        self.server.heads.append((self.path, self.headers.get("Authorization")))
        self.answer(*self.server.take((to_text(asked["db"][0]), to_text(asked["rp"][0])), body))

    def answer(self, code, text):
        self.send_response(code)
        body = (json.dumps(text) if text else "").encode("ascii")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_arguments):
        pass


LINE = re.compile(br'((?:[^ \\]|\\.)+) ((?:[^=\\]|\\.)+)=("(?:[^"\\]|\\.)*"|[^ "]+) (-?\d+)\n', re.DOTALL)


CONFLICT = (
    'partial write: field type conflict: input field "{0}" on measurement "{1}" is type float, '
    "already exists as type integer dropped={2}"
)


class Server(ThreadingMixIn, HTTPServer):
    """points: what it keeps, by place, series, field and time. troubles: answers to the next writes in place of its own.

    failures: tells how many writes of others it did not store; gate: writes wait while it is clear.
    """

    daemon_threads = True
    allow_reuse_address = True

    def __init__(self, status=400):
        """status: with which it refuses a type; 500 is that of a data node for a shard on another one."""
        HTTPServer.__init__(self, ("127.0.0.1", 0), Handler)
        self.points, self.policies, self.types, self.troubles, self.heads, self.writes = {}, {}, {}, [], [], []
        self.oldest, self.status = -(2**63), status
        self.failures = lambda: 0
        self.statistics = "coordinator"
        self.one_at_a_time = threading.Lock()
        self.gate = threading.Event()
        self.gate.set()

    def take(self, place, body):
        self.gate.wait(30)
        with self.one_at_a_time:
            self.writes.append(body)
            if self.troubles:
                return self.troubles.pop(0)
            if place not in self.policies:
                return 500, {"error": "retention policy not found: " + place[1]}
            return self.judge(place, body)

    def judge(self, place, body):
        lines = [found.groups() for found in LINE.finditer(body) if not found.group().startswith(b"#")]
        wrong = [line for line in lines if self.types.get(line[1], line[2][-1:]) != line[2][-1:]]
        late = [line for line in lines if int(line[3]) < self.oldest]
        for series, field, value, moment in lines:
            if (series, field, value, moment) not in wrong + late:
                self.points[place, series, field, int(moment)] = value
        if wrong:
            name = wrong[0][1].decode("utf-8"), wrong[0][0].split(b",")[0].decode("utf-8")
            told = CONFLICT.format(*(name + (len(wrong),)))
            return self.status, {
                "error": told if self.status == 400 else "write failed: error code 1: write shard 3: " + told
            }
        if late:
            return 400, {"error": "partial write: points beyond retention policy dropped={0}".format(len(late))}
        return 204, None

    def shown(self, statement):
        if self.statistics not in statement:
            return {"results": [{}]}
        return {"results": [{"series": [{"columns": ["writeShardFail"], "values": [[self.failures()]]}]}]}


def serve(**options):
    server = Server(**options)
    thread = threading.Thread(target=server.serve_forever, args=(0.01,))
    thread.daemon = True
    thread.start()
    return server


def address(server):
    """As the parameters of a module name it."""
    return {
        "host": "127.0.0.1",
        "port": server.server_port,
        "ssl": False,
        "validate_certs": True,
        "ca_path": None,
        "username": "admin",
        "password": "of the target",
        "timeout": 5,
    }
