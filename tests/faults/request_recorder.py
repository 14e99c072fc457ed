# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs on a lab node in place of a server's peers, and prints the client and the path of each request."""

import sys
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


class Handler(BaseHTTPRequestHandler):
    def respond(self):
        sys.stdout.write(f"{self.client_address[0]} {self.path}\n")
        sys.stdout.flush()
        if self.path.startswith("/slow"):  # so that a backup catches the run of a task
            time.sleep(600)
        if self.path.endswith("/_session"):  # so that CouchDB goes on with basic authentication
            self.send_error(404)
        else:
            self.send_error(503)  # so that a replication keeps its queue

    do_GET = do_HEAD = do_POST = do_PUT = respond


if __name__ == "__main__":
    ThreadingHTTPServer((sys.argv[1], int(sys.argv[2])), Handler).serve_forever()
