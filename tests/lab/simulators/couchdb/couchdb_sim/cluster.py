# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test clusters on 127.0.0.11, .12, ..., with one process and home directory per node."""

from __future__ import annotations

import base64
import contextlib
import http.client
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from types import TracebackType
from typing import Any

PACKAGES = Path(__file__).resolve().parent.parent
ADMIN, PASSWORD = "admin", "secret"
# PASSWORD in a format that every version accepts.
HASH = "-pbkdf2-bc7a18aea838c71cf5edda50ae04040c1badbc80,5f1c2b6d0a7e4b3c9d8e7f6a5b4c3d2e,10"
COOKIE = "monster"
PATIENCE = 120.0
POLL = 0.05

Settings = Mapping[str, Mapping[str, str]]
CLOUDANT: Settings = {
    "vendor": {"name": "IBM Cloudant", "version": "1.1.0", "variant": "local"},
    "mem3": {"shards_db": "dbs", "nodes_db": "nodes"},
    "sim": {"account": "default/"},
}


class ClusterError(Exception):
    """A cluster did not reach the expected state."""


@dataclass(frozen=True)
class Answer:
    """A node's response. The body is None if it is not JSON."""

    status: int
    body: Any
    headers: dict[str, str]


@dataclass
class Member:
    """One node of a cluster, running or not. Files of its home may be changed while it is stopped."""

    name: str
    home: Path
    port: int
    backdoor_port: int
    dist_port: int
    process: subprocess.Popen[bytes] | None = field(default=None, repr=False)

    @property
    def address(self) -> str:
        return self.name.split("@")[1]

    @property
    def url(self) -> str:
        return f"http://{self.address}:{self.port}"

    @property
    def running(self) -> bool:
        return self.process is not None and self.process.poll() is None

    @property
    def log(self) -> str:
        return (self.home / "couchdb.log").read_text(encoding="utf-8")

    def start(self) -> None:
        """Start the node and wait until it responds."""
        self.launch()
        self.wait_until_up()

    def launch(self) -> None:
        """Start the process, and do not wait."""
        environment = {**os.environ, "PYTHONPATH": str(PACKAGES), "PYTHONDONTWRITEBYTECODE": "1"}
        with (self.home / "couchdb.log").open("ab") as log:
            command = [sys.executable, "-m", "couchdb_sim", "--home", str(self.home)]
            self.process = subprocess.Popen(command, stdout=log, stderr=log, env=environment)

    def wait_until_up(self) -> None:
        wait_for(self._is_up, f"{self.name} does not answer", lambda: self.log)

    def stop(self) -> None:
        """Stop the node as its service manager does."""
        self._end(signal.SIGTERM)

    def kill(self) -> None:
        """Kill the node with SIGKILL."""
        self._end(signal.SIGKILL)

    def set_cookie(self, cookie: str) -> None:
        self._write_vm_args(self.name, cookie)

    def set_name(self, name: str) -> None:
        """Rename the node. The host part should stay the same."""
        self._write_vm_args(name, COOKIE)
        self.name = name

    def write_ini(self, file: str, settings: Settings) -> None:
        """Replace one file of etc, for example local.ini."""
        lines = []
        for section, values in settings.items():
            lines += [f"[{section}]", *(f"{key} = {value}" for key, value in values.items()), ""]
        (self.home / "etc" / file).write_text("\n".join(lines), encoding="utf-8")

    def request(
        self,
        method: str,
        path: str,
        body: Any = None,
        *,
        auth: tuple[str, str] | None = (ADMIN, PASSWORD),
        headers: Mapping[str, str] | None = None,
        backdoor: bool = False,
    ) -> Answer:
        """Send an HTTP request. The body is encoded as JSON unless it is bytes."""
        sent = {"Content-Type": "application/json", **(headers or {})}
        if auth and not backdoor:
            sent["Authorization"] = "Basic " + base64.b64encode(":".join(auth).encode()).decode()
        content = body if isinstance(body, bytes) or body is None else json.dumps(body).encode()
        connection = http.client.HTTPConnection(
            self.address, self.backdoor_port if backdoor else self.port, timeout=PATIENCE
        )
        with contextlib.closing(connection):
            connection.request(method, path, content, sent)
            response = connection.getresponse()
            text = response.read()
        return Answer(response.status, json.loads(text) if text else None, dict(response.headers))

    def get(self, path: str) -> Any:
        """The body of a response that must be 200."""
        answer = self.request("GET", path)
        if answer.status != 200:
            raise ClusterError(f"GET {path} on {self.name} answered {answer.status}: {answer.body}")
        return answer.body

    def put(self, path: str, body: Any = None) -> Answer:
        return self.request("PUT", path, body)

    def set_maintenance(self, mode: str) -> None:
        self.put(f"/_node/{self.name}/_config/couchdb/maintenance_mode", mode)

    def _is_up(self) -> bool:
        if self.process and self.process.poll() is not None:
            raise ClusterError(f"{self.name} ended with exit code {self.process.returncode}:\n{self.log}")
        with contextlib.suppress(OSError, http.client.HTTPException):
            return self.request("GET", "/_up", auth=None).status in (200, 404)
        return False

    def _end(self, number: signal.Signals) -> None:
        if self.process:
            self.process.send_signal(number)
            self.process.wait(PATIENCE)

    def _write_vm_args(self, name: str, cookie: str) -> None:
        lines = f"-name {name}", f"-setcookie {cookie}", f"-kernel inet_dist_listen_min {self.dist_port}", ""
        (self.home / "etc/vm.args").write_text("\n".join(lines), encoding="utf-8")


class Cluster:
    """Three simulated Cloudant Local 1.1.0 nodes, started on entry and removed on exit.

    `ports` are three free ones, which each node binds on its own address. `settings` go into default.ini.
    """

    def __init__(self, ports: Sequence[int], settings: Settings | None = None) -> None:
        self._folder = Path(tempfile.mkdtemp(prefix="couchdb-sim-"))
        addresses = [f"127.0.0.{11 + index}" for index in range(3)]
        port, backdoor_port, dist_port = ports
        self.members = [
            Member(f"cloudant{index + 1}@{address}", self._folder / f"node{index + 1}", port, backdoor_port, dist_port)
            for index, address in enumerate(addresses)
        ]
        for member in self.members:
            _lay_out(member, _merged(_merged(_defaults(member), CLOUDANT), settings or {}))

    def __enter__(self) -> Cluster:
        try:
            self.start()
        except BaseException:
            self.remove()
            raise
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.remove()

    def start(self) -> None:
        """Start all nodes and make them one cluster."""
        for member in self.members:
            member.launch()
        for member in self.members:
            member.wait_until_up()
        first, *others = self.members
        for member in others:
            first.put(f"/_node/{first.name}/nodes/{member.name}", {})
        self.wait_until_joined()

    def remove(self) -> None:
        """Kill all nodes and remove their files."""
        for member in self.members:
            if member.running:
                member.kill()
        shutil.rmtree(self._folder, ignore_errors=True)

    def wait_until_joined(self) -> None:
        """Wait until all running nodes are connected and are members."""
        running = [member for member in self.members if member.running]
        names = sorted(member.name for member in running)

        def joined() -> bool:
            found = [member.get("/_membership") for member in running]
            return all(view["all_nodes"] == names and set(names) <= set(view["cluster_nodes"]) for view in found)

        wait_for(joined, f"{', '.join(names)} did not join")


def wait_for(condition: Callable[[], bool], complaint: str, detail: Callable[[], str] = str) -> None:
    """Wait for a condition, with a timeout."""
    deadline = time.monotonic() + PATIENCE
    while not condition():
        if time.monotonic() > deadline:
            raise ClusterError(f"{complaint} after {PATIENCE:.0f} s {detail()}")
        time.sleep(POLL)


def _defaults(member: Member) -> Settings:
    return {
        "couchdb": {"database_dir": "./data"},
        "chttpd": {"port": str(member.port), "bind_address": member.address},
        "httpd": {"port": str(member.backdoor_port), "bind_address": member.address},
        "mem3": {"sync_delay": "200"},
        "sim": {
            "epmd_port": "0",
            "dist_address": member.address,
            "sync_delay": "0.2",
        },
    }


def _merged(base: Settings, more: Settings) -> Settings:
    sections = [*base, *(section for section in more if section not in base)]
    return {section: {**base.get(section, {}), **more.get(section, {})} for section in sections}


def _lay_out(member: Member, defaults: Settings) -> None:
    for folder in ("etc/default.d", "etc/local.d", "releases", "data"):
        (member.home / folder).mkdir(parents=True)
    (member.home / "releases/start_erl.data").write_text("5.10 2.0.0\n", encoding="ascii")
    member.set_cookie(COOKIE)
    member.write_ini("default.ini", defaults)
    secret = {"secret": "of the tests"}
    member.write_ini("local.ini", {"admins": {ADMIN: HASH}, "couch_httpd_auth": secret})
