# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The storage engine: a real InfluxDB 1.x server as a child process, with one database per bucket id."""

from __future__ import annotations

import ctypes
import http.client
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import threading
import zipfile
from collections.abc import Mapping
from contextlib import closing
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

from influxdb2_sim.config import Failure
from influxdb2_sim.store import Item, Refusal, Store

NAME = "influxdb-server"
PR_SET_PDEATHSIG = 1
DATA_SETTINGS = """cache-max-memory-size cache-snapshot-memory-size cache-snapshot-write-cold-duration
compact-full-write-cold-duration max-index-log-file-size wal-fsync-delay"""


class Engine:
    """A running engine. Its meta.db is a copy in `scratch`; save() writes changes back to the bolt file."""

    def __init__(self, store: Store, settings: Mapping[str, Any], scratch: Path) -> None:
        self.store, self.meta_file, self.port = store, scratch / "meta.db", 0
        if content := store.bucket("v1_tsm1_metadata").get(b"meta.db"):
            self.meta_file.write_bytes(content)
        _request_indexes(Path(settings["engine-path"], "data"))
        # The kernel gives a bound port to no other process, but the engine may listen on it.
        with socket.socket() as reserved:
            reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            reserved.bind(("127.0.0.1", 0))
            self.backup_address = reserved.getsockname()
            (scratch / "engine.conf").write_text(self._configuration(settings, scratch), encoding="utf-8")
            self.process = _spawn(scratch / "engine.conf")
            self._forward_log(until="Listening for signals")
        if not self.port:
            raise Failure(f"Error: the storage engine exited with status {self.process.wait()}")
        threading.Thread(target=self._forward_log, daemon=True).start()
        self.save()

    def save(self) -> None:
        """Commit the engine's metadata if it has changed."""
        with self.store.lock:
            content, bucket = self.meta_file.read_bytes(), self.store.bucket("v1_tsm1_metadata")
            if content != bucket.get(b"meta.db"):
                bucket[b"meta.db"] = content
                self.store.file.commit()

    def post(
        self, path: str, query: Mapping[str, str], body: bytes, headers: Mapping[str, str]
    ) -> http.client.HTTPResponse:
        connection = http.client.HTTPConnection("127.0.0.1", self.port)
        connection.request("POST", f"{path}?{urlencode(query)}", body, {**headers, "Connection": "close"})
        return connection.getresponse()

    def query(self, parameters: Mapping[str, str], headers: Mapping[str, str]) -> http.client.HTTPResponse:
        form = {**headers, "Content-Type": "application/x-www-form-urlencoded"}
        response = self.post("/query", {}, urlencode(parameters).encode(), form)
        if response.status != 200:
            message = response.headers.get("X-Influxdb-Error", "")
            raise Refusal(response.status, message.replace("error parsing query", "failed to parse query"))
        return response

    def execute(self, statement: str, database: str = "") -> None:
        if error := json.load(self.query({"q": statement, "db": database}, {}))["results"][0].get("error"):
            raise Refusal(422, error)
        self.save()

    def create_database(self, bucket: Item) -> None:
        durations = f"DURATION {bucket['retentionPeriod'] // 1000}u REPLICATION 1 SHARD DURATION {bucket['shardGroupDuration'] // 1000}u"
        self.execute(f'CREATE DATABASE "{bucket["id"]}" WITH {durations} NAME autogen')

    def back_up(self, shard: int, since: str) -> bytes:
        """Move a shard's WAL into a TSM file, and return its files as a tar archive."""
        with closing(socket.create_connection(self.backup_address)) as connection:
            connection.sendall(b"\3\0" + json.dumps({"Type": 0, "ShardID": shard, "Since": since}).encode() + b"\n")
            return connection.makefile("rb").read()

    def _forward_log(self, until: str = "\0") -> None:
        for line in self.process.stdout or ():
            if "Listening on HTTP" in line:
                self.port = int(re.findall(r"127\.0\.0\.1:(\d+)", line)[0])
            elif until in line:
                return
            elif "lvl=info" not in line or "shard" in line:
                print(line, end="", flush=True)

    def _configuration(self, settings: Mapping[str, Any], scratch: Path) -> str:
        data = {key: settings[f"storage-{key}"] for key in DATA_SETTINGS.split()}
        data |= {"dir": f"{settings['engine-path']}/data", "wal-dir": f"{settings['engine-path']}/wal"}
        data |= {"index-version": "tsi1", "query-log-enabled": False, "max-values-per-tag": 0}
        sections = {
            "meta": {"dir": str(scratch), "retention-autocreate": False},
            "data": data,
            "retention": {"check-interval": settings["storage-retention-check-interval"]},
            "shard-precreation": {
                key: settings[f"storage-shard-precreator-{key}"] for key in ("check-interval", "advance-period")
            },
            "coordinator": {
                f"max-select-{key}": settings[f"influxql-max-select-{key}"] for key in ("point", "series", "buckets")
            },
            "monitor": {"store-enabled": False},
            "continuous_queries": {"enabled": False},
            "http": {"bind-address": "127.0.0.1:0", "log-enabled": False, "max-body-size": 0},
            "logging": {"format": "logfmt", "suppress-logo": True},
        }
        lines = ["reporting-disabled = true", f'bind-address = "127.0.0.1:{self.backup_address[1]}"']
        for name, section in sections.items():
            lines += [
                f"[{name}]",
                *(f"{key} = {json.dumps(value, ensure_ascii=False)}" for key, value in section.items()),
            ]
        return "\n".join(lines)


def _request_indexes(data: Path) -> None:
    """Make the engine build tsi1 for the shards without an index. It does so for an empty index without fields.idx."""
    for shard in data.glob("*/autogen/[0-9]*"):
        if not (shard / "index").exists():
            (shard / "fields.idx").unlink(missing_ok=True)
            (shard / "index").mkdir()


def _spawn(configuration: Path) -> subprocess.Popen[str]:
    """Run the engine from memory, so that no directory must allow execution. It inherits descriptors, and dies with its parent."""
    prctl = ctypes.CDLL(None).prctl
    with open(os.memfd_create(NAME), "wb") as image, zipfile.ZipFile(sys.argv[0]) as archive:
        shutil.copyfileobj(archive.open(f"influxdb2_sim/{NAME}"), image)
        descriptor = os.open(f"/proc/self/fd/{image.fileno()}", os.O_RDONLY)
    with open(descriptor, "rb"):
        return subprocess.Popen(
            [NAME, "run", "-config", str(configuration)],
            executable=f"/proc/self/fd/{descriptor}",
            env={"HOME": "/"},
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            encoding="utf-8",
            errors="replace",
            close_fds=False,
            preexec_fn=lambda: prctl(PR_SET_PDEATHSIG, int(signal.SIGKILL)),
        )
