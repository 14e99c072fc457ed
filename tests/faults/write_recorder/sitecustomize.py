# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Records what Ansible's Python processes write, through the interpreter's audit events.

Each line of the log is a JSON list: an action, its subject, and the SHA-256 of the file that it destroys, or "".
What a child program does is not seen, so its command line is recorded.
"""

import hashlib
import json
import os
import re
import sys
import urllib.parse

LOG = os.environ.get("LAB_WRITES", "/run/lab-writes")
DATABASE_FILES = re.compile(
    r"(/var/lib/(influxdb|couchdb)|/etc/(influxdb|haproxy)|/opt/(influxdb/shared|couchdb|cloudant)|/srv/(influxdb|cloudant))/"
)
REQUEST_LINE = re.compile(rb"([A-Z]+) (/\S*) HTTP/1")
BODY_BYTES = 100_000
DIRECTORY_ARGUMENT = {"os.remove": 1, "os.rmdir": 1, "os.mkdir": 2, "os.chmod": 2, "os.chown": 3}


def record(action, subject, destroyed=""):
    with open(LOG, "a", encoding="utf-8") as log:
        log.write(json.dumps([action, subject, destroyed]) + "\n")


def resolved(path, directory):
    if isinstance(path, int):
        path = f"/proc/self/fd/{path}"
    path = os.fsdecode(path)
    if directory >= 0:
        path = os.path.join(f"/proc/self/fd/{directory}", path)
    parent, name = os.path.split(path)
    if parent == "/proc/self/fd":
        return os.path.realpath(path)
    return os.path.join(os.path.realpath(parent), name)


def record_file(action, path, directory=-1, destroys=False):
    path = resolved(path, directory)
    if not DATABASE_FILES.match(path):
        return
    digest = ""
    if destroys and os.path.isfile(path) and os.path.getsize(path):
        with open(path, "rb") as stream:
            digest = hashlib.sha256(stream.read()).hexdigest()
    record(action, path, digest)


def record_request(connection, data):
    """Record a request with the start of its body, which is sent separately."""
    if line := REQUEST_LINE.match(data):
        host = re.search(rb"(?i)\r\nhost: (\S+)", data)[1]
        connection.lab_request = (line[1].decode(), host + line[2])
        if re.search(rb"(?i)\r\n(content-length: [1-9]|transfer-encoding)", data):
            return
        data = b""
    if request := vars(connection).pop("lab_request", None):
        method, url = request
        record(method, urllib.parse.unquote_plus((url + b" " + data[:BODY_BYTES]).decode("latin-1")))


def on_event(event, arguments):
    if "ansible" not in sys.modules:
        return
    if event == "open":
        path, _mode, flags = arguments
        if flags & (os.O_WRONLY | os.O_RDWR) and path != LOG and not isinstance(path, int):
            record_file("write", path, destroys=True)
    elif event in DIRECTORY_ARGUMENT:
        record_file(event[3:], arguments[0], arguments[DIRECTORY_ARGUMENT[event]], destroys=event == "os.remove")
    elif event == "os.rename":
        record_file("move", arguments[0], arguments[2])
        record_file("write", arguments[1], arguments[3], destroys=True)
    elif event in ("os.link", "os.symlink"):
        record_file("write", arguments[1], arguments[-1])
    elif event == "os.truncate":
        record_file("write", arguments[0], destroys=True)
    elif event == "subprocess.Popen":
        record("run", " ".join(map(os.fsdecode, arguments[1])))
    elif event == "http.client.send" and isinstance(arguments[1], bytes):
        record_request(*arguments)


sys.addaudithook(on_event)
