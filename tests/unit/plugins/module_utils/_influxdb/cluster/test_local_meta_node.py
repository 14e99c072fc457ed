# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Querying a meta node without the library requests."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import threading

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.cluster.meta import local_meta_node

try:
    from http.server import BaseHTTPRequestHandler, HTTPServer
except ImportError:  # Python 2.7
    from BaseHTTPServer import BaseHTTPRequestHandler, HTTPServer


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        code, answer = self.server.answers[self.path]
        self.send_response(code)
        self.end_headers()
        self.wfile.write(json.dumps(answer).encode("ascii"))

    def log_message(self, *_arguments):
        pass


@pytest.fixture
def server():
    server = HTTPServer(("127.0.0.1", 0), Handler)
    thread = threading.Thread(target=server.serve_forever, args=(0.01,))
    thread.start()
    yield server
    server.shutdown()
    thread.join()
    server.server_close()


def test_responses_and_authentication_errors(server):
    meta = local_meta_node(
        {"host": "127.0.0.1", "port": server.server_port, "ssl": False, "validate_certs": True, "timeout": 86400}
    )
    server.answers = {"/status": (200, {"raftAddr": "meta1:8089", "leader": "", "peers": None})}
    assert meta.status() == {"raft_address": "meta1:8089", "leader": None, "peers": [], "version": None}
    server.answers = {"/status": (401, {"error": "unable to parse authentication credentials"})}
    with pytest.raises(FleetError) as caught:
        meta.status()
    assert caught.value.facts["reason"] == "credentials"
