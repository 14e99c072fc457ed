# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The HTTP API: authentication, routing, queries and writes."""

from __future__ import annotations

import base64
import http.client
import json
import re
import socket
import socketserver
import ssl
import sys
import time
from collections.abc import Mapping
from http.server import BaseHTTPRequestHandler
from typing import Any
from urllib.parse import parse_qsl

from influxdb2_sim import config, flux, schema
from influxdb2_sim.engine import Engine
from influxdb2_sim.influxql import Step, Translator
from influxdb2_sim.resources import PATHS, Resources
from influxdb2_sim.store import Item, Refusal, Store, allows, now

JSON, TEXT = "application/json; charset=utf-8", "text/plain; charset=utf-8"


class Server(socketserver.ThreadingTCPServer):
    """The listener, and the state that all requests share."""

    daemon_threads = allow_reuse_address = True
    request_queue_size = 128

    def __init__(self, store: Store, engine: Engine, settings: Mapping[str, Any], version: str) -> None:
        self.store, self.engine, self.settings, self.version = store, engine, settings, version
        self.started, self.uptime_origin = now(), time.monotonic()
        host, _colon, port = settings["http-bind-address"].rpartition(":")
        if ":" in host or (not host and socket.has_dualstack_ipv6()):
            self.address_family = socket.AF_INET6
        super().__init__((host.strip("[]"), int(port)), Handler)
        self.transport = "https" if settings["tls-cert"] and settings["tls-key"] else "http"
        if self.transport == "https":
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(settings["tls-cert"], settings["tls-key"])
            self.socket = context.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)

    def handle_error(self, request: Any, client_address: Any) -> None:
        """Only close the connection if the client or the engine has gone."""
        if not isinstance(sys.exc_info()[1], (OSError, http.client.HTTPException)):
            super().handle_error(request, client_address)


class Handler(BaseHTTPRequestHandler):
    """One connection."""

    server: Server
    protocol_version, disable_nagle_algorithm = "HTTP/1.1", True

    def do_GET(self) -> None:
        self.route, _mark, query = self.path.partition("?")
        self.query, self.body = dict(parse_qsl(query)), self.rfile.read(int(self.headers.get("Content-Length", 0)))
        try:
            if self.route in ("/query", "/write"):
                getattr(self, f"_{self.route[1:]}")(self._v1_token())
            elif self.route.startswith(("/api/v2/", "/private/")):
                self._api()
            else:
                self._public()
        except Refusal as refusal:
            self._send(refusal.status, refusal.body)
        except (KeyError, ValueError) as error:
            self._send(400, {"code": "invalid", "message": f"invalid request: {error!r}"})

    do_POST = do_DELETE = do_HEAD = do_PATCH = do_PUT = do_GET

    def _begin(self, status: int, headers: Mapping[str, str | None]) -> None:
        self.send_response_only(status)
        always = {
            "Date": self.date_time_string(),
            "X-Influxdb-Build": "OSS",
            "X-Influxdb-Version": f"v{self.server.version}",
        }
        for name, value in {**always, **headers}.items():
            if value:
                self.send_header(name, value)
        self.end_headers()

    def _send(self, status: int, body: Item | bytes | None = None, kind: str = JSON) -> None:
        content = json.dumps(body).encode() + b"\n" if isinstance(body, dict) else body or b""
        self._begin(status, {} if status == 204 else {"Content-Type": kind, "Content-Length": str(len(content))})
        self.wfile.write(b"" if self.command == "HEAD" else content)

    def _public(self) -> None:
        server = self.server
        if self.route == "/ping":
            self._send(204)
        elif self.route == "/health":
            health = {"name": "influxdb", "message": "ready for queries and writes", "status": "pass", "checks": []}
            self._send(200, {**health, "version": f"v{server.version}", "commit": schema.COMMITS[server.version][0]})
        elif self.route == "/ready":
            self._send(
                200,
                {"status": "ready", "started": server.started, "up": f"{time.monotonic() - server.uptime_origin:.6f}s"},
            )
        elif self.route.startswith("/debug/pprof") and server.settings["pprof-disabled"]:
            raise Refusal(403, "profiling disabled")
        elif self.route.startswith("/debug/pprof"):
            self._relay(server.engine.post(self.route, self.query, b"", {}))
        else:
            self._send(404, b"404 page not found\n", TEXT)

    def _header(self, *schemes: str) -> str:
        scheme, _space, value = self.headers.get("Authorization", "").partition(" ")
        return value if scheme in schemes else ""

    def _v1_token(self) -> Item:
        if self.headers.get("Content-Type", "").startswith("application/x-www-form") and self.route == "/query":
            self.query |= parse_qsl(self.body.decode())
        login = base64.b64decode(self._header("Basic")).decode() or self._header("Token")
        login = f"{self.query['u']}:{self.query.get('p', '')}" if "u" in self.query else login
        if not login:
            raise Refusal(401, "unauthorized access")
        name, colon, password = login.partition(":")
        token = self.server.store.find_login(name, password) if colon else self.server.store.find_token(login)
        if not token or token["status"] != "active":
            raise Refusal(401, "Unauthorized")
        return token

    def _api(self) -> None:
        store, engine = self.server.store, self.server.engine
        if self.route == "/api/v2/setup":
            return self._setup()
        token = store.find_token(self._header("Token", "Bearer"))
        if not token:
            raise Refusal(401, "unauthorized access")
        resources = Resources(store, engine, token)
        if self.route in ("/api/v2/write", "/api/v2/delete"):
            return self._change_points(token, resources.org(self.query))
        if self.route == "/api/v2/query" and self.body.startswith(b"{"):
            query = flux.LAST_POINT.fullmatch(json.loads(self.body).get("query", ""))
            if query and allows(token, "read", "buckets", query["bucket"], self.query["orgID"]):
                store.one("buckets", id=query["bucket"], orgID=self.query["orgID"])
                return self._send(200, flux.last_points(engine, query), "text/csv; charset=utf-8")
        if self.route == "/api/v2/config" and allows(token, "read", "orgs"):
            return self._send(200, {"config": config.as_json(self.server.settings)})
        if self.route.startswith("/api/v2/backup/shards/") and allows(token, "read", "buckets"):
            since = self.query.get("since", "1970-01-01T00:00:00Z")
            return self._send(
                200, engine.back_up(int(self.route.rpartition("/")[2]), since), "application/octet-stream"
            )
        for kind, path in PATHS.items():
            if f"{self.route}/".startswith(f"{path}/"):
                rest = self.route[len(path) :].split("/")[1:]
                with store.lock:
                    response = resources.handle(self.command, kind, rest, self.query, json.loads(self.body or "{}"))
                    if self.command != "GET":
                        store.file.commit()
                return self._send(*response)
        raise Refusal(404, "path not found")

    def _setup(self) -> None:
        store = self.server.store
        if self.command == "GET":
            return self._send(200, {"allowed": not store.all("users") and not store.all("orgs")})
        with store.lock:
            created = store.set_up(json.loads(self.body))
            store.file.commit()
        resources = Resources(store, self.server.engine, created["auth"])
        created["auth"]["links"] = resources.show("authorizations", created["auth"])["links"]
        return self._send(
            201, created | {key: resources.show(f"{key}s", created[key]) for key in ("user", "org", "bucket")}
        )

    def _mappings(self, token: Item, *actions: str) -> list[Item]:
        org = token["orgID"]
        mappings = self.server.store.mappings(org)
        return [
            one for one in mappings if any(allows(token, action, "buckets", one["bucketID"], org) for action in actions)
        ]

    def _write(self, token: Item) -> None:
        if "db" not in self.query:
            raise Refusal(400, "missing db")
        for one in self._mappings(token, "read", "write"):
            is_wanted = one["retention_policy"] == self.query["rp"] if "rp" in self.query else one["default"]
            if is_wanted and one["database"] == self.query["db"]:
                return self._store_points(token, one["orgID"], one["bucketID"])
        raise Refusal(404, "no dbrp mapping found")

    def _change_points(self, token: Item, org: str | None) -> None:
        store, name = self.server.store, self.query.get("bucketID") or self.query["bucket"]
        bucket = (store.all("buckets", id=name) or [store.one("buckets", orgID=org, name=name)])[0]
        if self.route.endswith("write"):
            return self._store_points(token, bucket["orgID"], bucket["id"])
        _require_write(token, bucket["orgID"], bucket["id"])
        body = json.loads(self.body)
        tags = dict(re.findall(r'(\w+)="([^"]*)"', body.get("predicate", "")))
        source = f'FROM "{tags.pop("_measurement")}"' if "_measurement" in tags else ""
        terms = [
            f"time >= '{body['start']}'",
            f"time <= '{body['stop']}'",
            *(f"\"{key}\" = '{tags[key]}'" for key in tags),
        ]
        self.server.engine.execute(f"DELETE {source} WHERE {' AND '.join(terms)}", bucket["id"])
        return self._send(204)

    def _store_points(self, token: Item, org: str, bucket: str) -> None:
        _require_write(token, org, bucket)
        engine, precision = self.server.engine, self.query.get("precision", "ns").replace("us", "u")
        headers = {"Content-Encoding": self.headers.get("Content-Encoding", "identity")}
        response = engine.post("/write", {"db": bucket, "precision": precision}, self.body, headers)
        error = json.loads(response.read() or "{}").get("error", "")
        if error and "unable to parse" not in error:
            error = re.sub(
                r"points beyond retention policy dropped=(\d+)", r"dropped \1 points outside retention policy", error
            )
            for log in self.server.store.all("buckets", orgID=org, name="_monitoring"):
                engine.post("/write", {"db": log["id"]}, f"write_errors error={json.dumps(error)}".encode(), {}).read()
        engine.save()
        if "unable to parse" in error:
            raise Refusal(400, error.removeprefix("partial write: "))
        if error:
            raise Refusal(422 if response.status == 400 else 500, f"failure writing points to database: {error}")
        self._send(204)

    def _query(self, token: Item) -> None:
        defaults = self.query.get("db", ""), self.query.get("rp", "")
        steps = Translator(self._mappings(token, "read"), *defaults, self.server.version).steps(self.query["q"])
        options = {key: self.query[key] for key in ("epoch", "chunked", "chunk_size", "params") if key in self.query}
        buckets = {step.bucket for step in steps} - {""}
        if len(buckets) <= 1 and all(step.result is None and not step.removes for step in steps):
            headers = {name: self.headers[name] for name in ("Accept", "Accept-Encoding") if name in self.headers}
            parameters = {**options, "q": ";".join(step.text for step in steps), "db": "".join(buckets)}
            return self._relay(self.server.engine.query(parameters, headers))
        results: list[Item] = []
        for number, step in enumerate(steps):
            result = self._execute(token, step, {**options, "chunked": "false"})
            results += [{**result, "statement_id": number}] if "error" in result or not step.removes else []
            if "error" in result:
                # As in the real server, these ids are too low by one, so the first replaces the error unless chunked.
                skipped = [{"statement_id": later, "error": "not executed"} for later in range(number, len(steps) - 1)]
                results = (results[:-1] if skipped and options.get("chunked") != "true" else results) + skipped
                break
        pieces = [[result] for result in results] if options.get("chunked") == "true" else [results]
        lines = [json.dumps({"results": piece} if piece else {}) + "\n" for piece in pieces]
        return self._send(200, "".join(lines).encode(), "application/json")

    def _execute(self, token: Item, step: Step, options: Mapping[str, str]) -> Item:
        if step.result is not None:
            return step.result
        if step.removes and not allows(token, "write", "buckets", step.bucket, token["orgID"]):
            return {"error": "insufficient permissions"}
        return json.load(self.server.engine.query({**options, "q": step.text, "db": step.bucket}, {}))["results"][0]

    def _relay(self, response: http.client.HTTPResponse) -> None:
        headers = {name: response.headers[name] for name in ("Content-Type", "Content-Encoding")}
        with response:
            self._begin(response.status, {**headers, "Transfer-Encoding": "chunked"})
            while piece := response.read1(1 << 16):
                self.wfile.write(b"%x\r\n%b\r\n" % (len(piece), piece))
        self.wfile.write(b"0\r\n\r\n")


def _require_write(token: Item, org: str, bucket: str) -> None:
    if not allows(token, "write", "buckets", bucket, org):
        raise Refusal(403, "insufficient permissions for write")
