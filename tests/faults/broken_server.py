# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Takes the place of a server's binary on a lab node. It passes the readiness probe until the file BROKEN exists."""

import json
import os
import socket
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

BROKEN = Path("/run/broken")
NO_SERVER = {"version", "config", "print-config", "upgrade", "help", "--help", "-c", "-v", "-vv"}
FAULT, PORT, VERSION = Path("/run/fault").read_text().split()


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        if BROKEN.exists() and FAULT == "hangs":
            threading.Event().wait()
        is_ready = not BROKEN.exists() and self.path.partition("?")[0] in ("/", "/_up", "/ping", "/ready", "/health")
        self.send_response(200 if is_ready else 403)
        self.send_header("X-Influxdb-Version", VERSION)
        self.end_headers()
        self.wfile.write(json.dumps({"version": VERSION} if is_ready else {"error": "forbidden"}).encode())

    do_POST = do_PUT = do_DELETE = do_GET

    def log_message(self, *_arguments):
        pass


def main():
    if NO_SERVER.intersection(sys.argv):
        os.execv(os.path.realpath(sys.argv[0]) + ".real", sys.argv)
    if "-pidfile" in sys.argv:
        Path(sys.argv[sys.argv.index("-pidfile") + 1]).write_text(str(os.getpid()))
    server = ThreadingHTTPServer(("", int(PORT)), Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    if "NOTIFY_SOCKET" in os.environ:
        socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM).sendto(b"READY=1", os.environ["NOTIFY_SOCKET"])
    while not (BROKEN.exists() and FAULT == "refuses"):
        time.sleep(0.1)
    server.shutdown()
    server.server_close()
    threading.Event().wait()


main()
