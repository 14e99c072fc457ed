# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A data node: a real InfluxDB server behind a replicating proxy.

Each data node stores all data. Writes are forwarded to the others, or queued for those that are down (hinted handoff).
"""

from __future__ import annotations

import base64
import gzip
import io
import json
import os
import re
import subprocess
import sys
import tarfile
import tempfile
import threading
import time
from collections import Counter
from contextlib import suppress
from pathlib import Path
from typing import Any

from enterprise_sim import documented
from enterprise_sim.node import Settings, config_path, port, repeat, wait_for_signal, write_atomically
from enterprise_sim.web import REQUEST_ERRORS, Request, Response, request_json, send_request, serve

SERVER = "/usr/lib/influxdb/server"
SERVER_PORT = 8087
SERVER_RPC = "127.0.0.1:8089"
FORWARDED = "X-Lab-Replica"
"""A header that marks requests from another data node, which are not forwarded."""
CHANGES = re.compile(r"\s*(CREATE|DROP|ALTER|GRANT|REVOKE|SET|DELETE)\b", re.IGNORECASE)
NO_ROOM = b"no space left on device"
PURGE = 3.0
"""Seconds for which a drained queue still reports its size. A real one does so for up to a minute."""
BUSY_TIMEOUT = 10.0
"""Seconds for requests that no client waits for. On a busy machine, a large write takes several."""
CONFIG = """\
reporting-disabled = true
bind-address = "{rpc}"
[meta]
  dir = "{meta}"
[data]
  # copy-shard copies no files here, so a flush on only one node would make the replicas differ in size.
  cache-snapshot-write-cold-duration = "24h"
  dir = "{data}"
  wal-dir = "{wal}"
[http]
  bind-address = "127.0.0.1:{port}"
[monitor]
  store-enabled = false
"""

Found = dict[str, Any]


def deliver(address: str, request: Request, timeout: float = 1.0) -> None:
    """Forward a request to a data node. Raise one of REQUEST_ERRORS if it is not accepted, as during a shutdown."""
    if send_request(address, request, timeout).status >= 300:
        raise OSError(f"{address} does not take it")


class Queue:
    """The hinted handoff queue for one data node, with one file per request."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.shown, self.emptied = 0, 0.0
        folder.mkdir(parents=True, exist_ok=True)

    @property
    def files(self) -> list[Path]:
        """The requests, oldest first."""
        return sorted(self.folder.iterdir())

    def put(self, request: Request) -> None:
        """Queue a request."""
        kept = {"method": request.method, "path": request.path, "headers": dict(request.headers)}
        text = json.dumps({**kept, "body": base64.b64encode(request.body).decode()})
        place = self.folder / f"{time.time_ns():020}"
        place.with_suffix(".new").write_text(text, encoding="utf-8")
        place.with_suffix(".new").rename(place)

    def send(self, address: str) -> None:
        """Send queued requests while the node accepts them."""
        for place in self.files:
            if place.suffix:
                continue
            kept = json.loads(place.read_text(encoding="utf-8"))
            request = Request(kept["method"], kept["path"], kept["headers"], base64.b64decode(kept["body"]))
            try:
                deliver(address, request, BUSY_TIMEOUT)
            except REQUEST_ERRORS:
                return
            self.shown, self.emptied = self.shown + place.stat().st_size, time.time()
            place.unlink()

    @property
    def bytes(self) -> int:
        """The queue size that statistics report."""
        if time.time() - self.emptied > PURGE:
            self.shown = 0
        size = self.shown
        for place in self.files:
            with suppress(FileNotFoundError):  # another thread has sent or renamed it
                size += place.stat().st_size
        return size


class Data:
    """A simulated data node."""

    def __init__(self, settings: Settings, version: str) -> None:
        self.version = version
        self.is_documented = documented.applies(version)
        self.http = f"{settings.hostname}:{port(settings.text('http', 'bind-address', ':8086'))}"
        self.tcp = f"{settings.hostname}:{port(settings.text('', 'bind-address', ':8088'))}"
        home = "/var/lib/influxdb"
        self.folders = {
            "meta": settings.text("meta", "dir", f"{home}/meta"),
            "data": settings.text("data", "dir", f"{home}/data"),
            "wal": settings.text("data", "wal-dir", f"{home}/wal"),
        }
        self.switches = {
            "config-hh": True,
            "config-ae": settings.text("anti-entropy", "enabled", "false") == "true",
        }
        self.queued = Path(settings.text("hinted-handoff", "dir", f"{home}/hh"))
        self.file = Path(self.folders["meta"], "client.json")
        self.meta_servers: list[str] = []
        """As on a real node, they are read only at the start."""
        if self.file.exists():
            self.meta_servers = json.loads(self.file.read_text(encoding="utf-8"))["MetaServers"] or []
        self.members: list[Found] = []
        self.queues: dict[int, Queue] = {}
        self.aside = 0
        self.failed = 0
        self.answers = 0
        self.watches: list[Counter[str]] = []
        self.is_stopping = False
        self.in_flight = 0
        self.activity = threading.Condition()

    def start_server(self) -> subprocess.Popen[bytes]:
        """Start the server, and return when it serves."""
        config = Path(self.folders["meta"]).parent / "server.conf"
        config.write_text(CONFIG.format(**self.folders, port=SERVER_PORT, rpc=SERVER_RPC), encoding="utf-8")
        server = subprocess.Popen(
            [f"{SERVER}/influxdb-server", "-config", str(config)], env={"HOME": "/", "PATH": os.defpath}
        )
        while server.poll() is None:
            try:
                send_request(f"127.0.0.1:{SERVER_PORT}", Request("GET", "/ping"))
                return server
            except REQUEST_ERRORS:
                time.sleep(0.05)
        sys.exit(1)

    def forget_unknown_shards(self) -> None:
        """Stop listing the shards that have no directory and that the meta nodes lack, as after restored metadata.

        A real data node lists what the meta nodes have, whereas the server has metadata of its own.
        """
        known = self.shards_of_meta_nodes()
        if not known:
            return
        for shard in self.shards():
            database, policy, _start = shard["key"]
            folder = Path(self.folders["data"], database, policy, str(shard["id"]))
            if shard["id"] not in known and not folder.exists():
                self.forward(Request("POST", f"/query?q=DROP%20SHARD%20{shard['id']}"))

    def shards_of_meta_nodes(self) -> set[int]:
        """Return the shard ids from the first meta node that lists any."""
        for address in self.meta_servers:
            with suppress(*REQUEST_ERRORS):
                if shards := request_json(address, "/show-shards", timeout=BUSY_TIMEOUT):
                    return {int(shard["id"]) for shard in shards}
        return set()

    def poll(self) -> None:
        """Refresh the membership and drain the hinted handoff queues."""
        self.refresh_members()
        for member in self.others():
            self.queue(member).send(member["httpAddr"])

    def refresh_members(self) -> None:
        """Report this node's version to the meta nodes and fetch the members."""
        for address in self.meta_servers:
            try:
                heard = json.dumps({"tcpAddr": self.tcp, "version": self.version}).encode()
                send_request(address, Request("POST", "/announce", {}, heard))
                self.members = request_json(address, "/show-cluster")["data"] or self.members
            except REQUEST_ERRORS:
                continue

    def others(self) -> list[Found]:
        """Return the other data nodes."""
        return [member for member in self.members if member["tcpAddr"] != self.tcp]

    def queue(self, member: Found) -> Queue:
        """Return the hinted handoff queue for a data node."""
        return self.queues.setdefault(member["id"], Queue(self.queued / str(member["id"])))

    def handle(self, request: Request) -> Response:
        """Handle a request from a client or another data node."""
        if request.page == "/ping":
            return Response(204)
        question = request.values.get("q", "")
        if request.page == "/debug/requests":
            return Response(404) if self.is_documented else self.watch(float(request.values["seconds"]))
        if FORWARDED in request.headers or request.page not in ("/write", "/query"):
            answer = self.forward(request)
            self.failed += request.page == "/write" and answer.status == 500
            return answer
        if "hh_processor" in question:
            return Response.of(self.statistics())
        module = "cluster" if self.is_documented else "coordinator"
        if f"'{module}'" in question:
            series = {"name": module, "columns": ["writeShardFail"], "values": [[self.failed]]}
            return Response.of({"results": [{"statement_id": 0, "series": [series]}]})
        if not self.meta_servers and (request.page == "/write" or "SHOW DATABASES" in question):
            return self.without_cluster(request)
        if CHANGES.match(question):
            self.refresh_members()  # a newly added node needs every database
        if request.page == "/write":
            for seen in self.watches:
                seen[request.client] += 1
        if request.page == "/write" or CHANGES.match(question):
            return self.change(request)
        return self.query(request, question)

    @staticmethod
    def without_cluster(request: Request) -> Response:
        """Respond as a node that has no meta nodes, and so no databases."""
        if request.page == "/write":
            return Response.of({"error": f'database not found: "{request.values.get("db")}"'}, 404)
        return Response.of({"results": [{"statement_id": 0, "series": [{"name": "databases", "columns": ["name"]}]}]})

    def query(self, request: Request, question: str) -> Response:
        """Answer a query from the server. Its diagnostics get the node's settings in place of the server's."""
        if self.fails_in_mixed_cluster():
            return Response.of({"results": [{"error": "broken pipe"}]})
        answer = self.forward(request)
        if question != "SHOW DIAGNOSTICS" or answer.status != 200:
            return answer
        body = gzip.decompress(answer.body) if "Content-Encoding" in answer.headers else answer.body
        series = json.loads(body)["results"][0]["series"]
        own = [one for one in series if not one["name"].startswith("config")]
        if not self.is_documented:
            own += [
                {"name": name, "columns": ["enabled"], "values": [[is_enabled]]}
                for name, is_enabled in self.switches.items()
            ]
        return Response.of({"results": [{"statement_id": 0, "series": own}]})

    def watch(self, seconds: float) -> Response:
        """Report the clients that write during the requested interval."""
        seen: Counter[str] = Counter()
        self.watches.append(seen)
        time.sleep(seconds)
        self.watches.remove(seen)
        return Response.of({client: {"writes": writes, "queries": 0} for client, writes in seen.items()})

    def fails_in_mixed_cluster(self) -> bool:
        """Among older data nodes, a newer one fails some queries with status 200."""
        versions = {member["version"] for member in self.members if member["version"]}
        self.answers += 1
        return len(versions) > 1 and self.version == max(versions) and self.answers % 2 == 0

    def forward(self, request: Request) -> Response:
        """Forward a request to the server."""
        try:
            return send_request(f"127.0.0.1:{SERVER_PORT}", request, timeout=60)
        except REQUEST_ERRORS as error:
            return Response.of({"error": str(error)}, 503)

    def change(self, request: Request) -> Response:
        """Replicate a request, unless the node is stopping."""
        with self.activity:
            if self.is_stopping:
                return Response.of({"error": "the node is stopping"}, 503)
            self.in_flight += 1
        try:
            return self.replicate(request)
        finally:
            with self.activity:
                self.in_flight -= 1
                self.activity.notify()

    def finish_changes(self) -> None:
        """Let the changes in flight reach every replica or its queue. A real node also gives them ten seconds."""
        with self.activity:
            self.is_stopping = True
            self.activity.wait_for(lambda: not self.in_flight, timeout=10)

    def replicate(self, request: Request) -> Response:
        """Apply a request on all data nodes, queueing it for those that are down.

        The others store the points even if this node has no space.
        """
        done = self.forward(request)
        is_write = request.page == "/write"
        if done.status >= 300 and not (is_write and NO_ROOM in done.body):
            return done
        headers = {
            name: value for name, value in request.headers.items() if name in ("Content-Type", "Content-Encoding")
        }
        copy = Request(request.method, request.path, {**headers, FORWARDED: self.tcp}, request.body)
        stored = [done.status < 300]
        for member in self.others():
            queue = self.queue(member)
            try:
                if queue.files:  # preserve the order of requests
                    raise OSError("others wait")
                deliver(member["httpAddr"], copy)
                stored.append(True)
            except REQUEST_ERRORS:
                queue.put(copy)
                self.aside += request.body.count(b"\n") + 1
                stored.append(False)
        if not is_write or not any(stored):
            return done
        is_enough = all(stored) or request.values.get("consistency") != "all"
        return Response(204) if is_enough else Response.of({"error": "partial write"}, 500)

    def statistics(self) -> Found:
        """Return write and hinted handoff statistics. Purged queues have none."""
        kept = {number: queue.bytes for number, queue in self.queues.items()}
        queues = [
            {
                "name": "hh_processor",
                "tags": {"node": str(number), "shardID": "1"},
                "columns": ["queueDepth" if self.is_documented else "queueBytes"],
                "values": [[size]],
            }
            for number, size in kept.items()
            if size
        ]
        write = {"name": "write", "columns": ["pointReq", "pointReqHH"], "values": [[0, self.aside]]}
        return {"results": [{"statement_id": 0, "series": [write]}, {"statement_id": 1, "series": queues}]}

    def serve_members(self, request: Request) -> Response:
        """Serve the meta nodes on the cluster port."""
        if request.page == "/join":
            self.meta_servers = json.loads(request.body)
            write_atomically(self.file, json.dumps({"MetaServers": self.meta_servers}))
            return Response.of({"tcpAddr": self.tcp, "httpAddr": self.http})
        if request.page == "/restore":
            return self.restore(request.body)
        return Response(200, self.backup()) if request.page == "/backup" else Response.of(self.shards())

    @staticmethod
    def backup() -> bytes:
        """Return a portable backup of all that the server holds, as an archive."""
        with tempfile.TemporaryDirectory() as folder:
            command = [f"{SERVER}/influxdb-server", "backup", "-portable", "-host", SERVER_RPC, folder]
            subprocess.run(command, stdout=subprocess.DEVNULL, check=True)
            packed = io.BytesIO()
            with tarfile.open(fileobj=packed, mode="w") as archive:
                archive.add(folder, "")
        return packed.getvalue()

    @staticmethod
    def restore(packed: bytes) -> Response:
        """Restore the databases in an archive from backup(). The server refuses one that exists."""
        with tempfile.TemporaryDirectory() as folder, tarfile.open(fileobj=io.BytesIO(packed)) as archive:
            archive.extractall(folder)
            command = [f"{SERVER}/influxdb-server", "restore", "-portable", "-host", SERVER_RPC, folder]
            done = subprocess.run(command, capture_output=True, check=False)
        return Response(500 if done.returncode else 200, done.stderr)

    def shards(self) -> list[Found]:
        """Return each shard's id, cluster-wide key, end time and size."""
        answer = self.forward(Request("GET", "/query?q=SHOW%20SHARDS"))
        found = []
        for series in json.loads(answer.body)["results"][0].get("series", ()):
            for values in series.get("values", ()):
                shard = dict(zip(series["columns"], values, strict=True))
                folder = Path(self.folders["data"], shard["database"], shard["retention_policy"], str(shard["id"]))
                size = sum(file.stat().st_size for file in folder.glob("*.tsm"))
                key = [shard["database"], shard["retention_policy"], shard["start_time"]]
                found.append({"id": shard["id"], "key": key, "end": shard["end_time"], "size": size})
        return found


def main(version: str) -> None:
    """Serve until a stop signal arrives."""
    settings = Settings(config_path(sys.argv[1:], version))
    data = Data(settings, version)
    server = data.start_server()
    if data.is_documented:  # only these versions are rolled back to earlier metadata
        data.forget_unknown_shards()
    serve(("", port(data.tcp)), data.serve_members, version)
    # Writes accepted before the members are known would not be replicated.
    while data.meta_servers and not data.members:
        data.refresh_members()
        time.sleep(0.05)
    serve(("", port(data.http)), data.handle, version)
    repeat(data.poll, 0.5)
    wait_for_signal()
    data.finish_changes()
    server.terminate()
    server.wait()
