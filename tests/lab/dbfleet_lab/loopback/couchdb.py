# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Real CouchDB servers and clusters on loopback. HTTP, epmd and Erlang distribution listen on 127.0.0.1 only."""

from __future__ import annotations

import base64
import configparser
import hashlib
import http.client
import json
import os
import secrets
import subprocess
import time
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, closing, contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from urllib.parse import quote

from dbfleet_lab import couch_binaries
from dbfleet_lab.cache import Cache
from dbfleet_lab.couch_binaries import NEW, OLD
from dbfleet_lab.loopback.processes import HOST, ports, running
from dbfleet_lab.shell import LabError, wait_until

Ini = Mapping[str, Mapping[str, object]]
USER, PASSWORD = "admin", "loopback-admin-password"
SYSTEM_DATABASES = ("_users", "_replicator")
# One scheduler and no busy-waiting, so that an idle node uses almost no CPU.
NO_SPINNING = "+sbwt none +sbwtdcpu none +sbwtdio none"
LOW_CPU = f"+S 1:1 +SDcpu 1:1 +SDio 2 {NO_SPINNING}"
VM_ARGS = """\
-name {name}
-setcookie {cookie}
-start_epmd false
-kernel inet_dist_use_interface {{127,0,0,1}}
-kernel error_logger silent
-sasl sasl_error_logger false
+Bd -noinput
{flags}
"""


def password_hash(password: str, salt: str) -> str:
    """Return a password in the format of the [admins] section."""
    rounds = 10
    return f"-pbkdf2-{hashlib.pbkdf2_hmac('sha1', password.encode(), salt.encode(), rounds, 20).hex()},{salt},{rounds}"


@dataclass
class Server:
    """One node. Its data, port and name survive restarts and version changes."""

    directory: Path
    name: str
    version: str
    port: int
    epmd_port: int
    password: str
    user: str = USER
    process: subprocess.Popen[bytes] | None = field(default=None, repr=False)

    @property
    def url(self) -> str:
        return f"http://{HOST}:{self.port}"

    @property
    def log(self) -> Path:
        return self.directory / "couchdb.log"

    def configure(self, config: Ini) -> None:
        """Write settings into local.ini for the next start. They are merged, because 3.2.2 ignores a repeated key."""
        path = self.directory / "local.ini"
        ini = configparser.RawConfigParser(delimiters=("=",), strict=False)
        ini.optionxform = str  # type: ignore[assignment,method-assign]
        ini.read(path, encoding="utf-8")
        for section, settings in config.items():
            values = {key: str(value).lower() if isinstance(value, bool) else value for key, value in settings.items()}
            ini.read_dict({section: values})
        with path.open("w", encoding="utf-8") as file:
            ini.write(file)

    def start(self, version: str | None = None, wait: bool = True) -> None:
        """Start the node, optionally with another version. A running node is restarted."""
        self.stop()
        self.version = version or self.version
        root = couch_binaries.fetch(Cache.of_user(), self.version)
        environment = {
            **os.environ,
            "HOME": str(self.directory),
            "LD_LIBRARY_PATH": str(root / "lib"),
            "ERL_EPMD_PORT": str(self.epmd_port),
            "ERL_CRASH_DUMP_SECONDS": "0",
            "COUCHDB_ARGS_FILE": str(self.directory / "vm.args"),
            "COUCHDB_INI_FILES": f"{root}/couchdb/etc/default.ini {self.directory}/local.ini",
        }
        with self.log.open("ab") as log:
            self.process = subprocess.Popen([root / "couchdb/bin/couchdb"], env=environment, stdout=log, stderr=log)
        if wait:
            self.wait()

    def wait(self) -> None:
        """Wait until the node responds; fail with its log if it exits."""

        def responds() -> bool:
            if self.process is None or self.process.poll() is not None:
                raise RuntimeError(f"{self.name} is not running:\n{self.log.read_text(errors='replace')[-4000:]}")
            return self.request("GET", "/_membership")[0] == 200

        wait_until(f"{self.name} responds", responds)

    def stop(self) -> None:
        """Kill the node. CouchDB commits every write before it responds, so this loses nothing."""
        if self.process is not None:
            self.process.kill()
            self.process.wait()
            self.process = None

    def request(
        self,
        method: str,
        path: str,
        body: Any = None,
        headers: Mapping[str, str] | None = None,
        auth: tuple[str, ...] | None = None,
    ) -> tuple[int, Any]:
        """Return the status and the decoded JSON (or bytes). `auth` defaults to the administrator; () is anonymous."""
        auth = (self.user, self.password) if auth is None else auth
        sent = {"Content-Type": "application/json", "Accept": "application/json", **(headers or {})}
        if auth:
            sent["Authorization"] = "Basic " + base64.b64encode(":".join(auth).encode()).decode()
        with closing(http.client.HTTPConnection(HOST, self.port, timeout=300)) as connection:
            connection.request(
                method, path, body if body is None or isinstance(body, bytes) else json.dumps(body), sent
            )
            response = connection.getresponse()
            content = response.read()
        is_json = content and response.headers.get_content_type() == "application/json"
        return response.status, json.loads(content) if is_json else content

    def get(self, path: str, **options: Any) -> Any:
        return self._checked("GET", path, None, **options)

    def put(self, path: str, body: Any = None, **options: Any) -> Any:
        return self._checked("PUT", path, body, **options)

    def post(self, path: str, body: Any = None, **options: Any) -> Any:
        return self._checked("POST", path, body, **options)

    def delete(self, path: str, **options: Any) -> Any:
        return self._checked("DELETE", path, None, **options)

    def reset(self) -> None:
        """Delete every database, `_replicator` first, and create empty system databases."""
        self._outlive_replicator_name()
        for name in self.get("/_all_dbs"):
            self.delete("/" + quote(name, safe=""))
        for name in SYSTEM_DATABASES:
            self.put(f"/{name}?q=1")

    def _outlive_replicator_name(self) -> None:
        """Wait until a new `_replicator` gets another shard name, which has the second of its creation.

        Under the same name, the replicator would resume at its old sequence, and skip the first documents.
        """
        status, shard_map = self.request("GET", "/_node/_local/_dbs/_replicator")
        if status == 200:
            created = int(bytes(shard_map["shard_suffix"]).lstrip(b"."))
            time.sleep(max(0, created + 1 - time.time()))

    def _checked(self, method: str, path: str, body: Any, **options: Any) -> Any:
        status, content = self.request(method, path, body, **options)
        if status >= 400:
            raise LabError(f"{method} {path} on {self.name} returned {status}: {content}")
        return content


def wait_connected(nodes: list[Server]) -> None:
    """Wait until every node is connected to all the others and lists them as members."""
    expected = dict.fromkeys(("all_nodes", "cluster_nodes"), sorted(node.name for node in nodes))
    wait_until("all nodes are connected", lambda: all(node.get("/_membership") == expected for node in nodes))


@contextmanager
def cluster(
    directory: Path, size: int = 3, version: str = OLD, config: Ini | None = None, password: str = PASSWORD
) -> Iterator[list[Server]]:
    """Run a cluster with its own epmd and with empty system databases."""
    epmd_port, *http_ports = ports(size + 1)
    cookie, uuid, secret, salt = (secrets.token_hex(16) for _each in range(4))
    (epmd,) = couch_binaries.fetch(Cache.of_user(), NEW).glob("couchdb/erts-*/bin/epmd")
    nodes = [
        Server(directory / f"node{number}", f"node{number}@{HOST}", version, port, epmd_port, password)
        for number, port in enumerate(http_ports, 1)
    ]
    with ExitStack() as stack:
        command = [str(epmd), "-address", HOST, "-port", str(epmd_port)]
        stack.enter_context(running(command, HOST, epmd_port, directory / "epmd.log"))
        for node in nodes:
            data = node.directory / "data"
            data.mkdir(parents=True)
            (node.directory / "vm.args").write_text(VM_ARGS.format(name=node.name, cookie=cookie, flags=LOW_CPU))
            defaults: Ini = {
                "couchdb": {"uuid": uuid, "database_dir": data, "view_index_dir": data},
                "chttpd": {"bind_address": HOST, "port": node.port},
                "chttpd_auth": {"secret": secret},
                "admins": {USER: password_hash(password, salt)},
                "cluster": {"n": min(size, 3)},
                "smoosh": {"state_dir": data},
                "log": {"level": "warning"},
                # By default a replication starts up to a minute after the cluster has formed.
                "replicator": {"cluster_start_period": 0, "cluster_quiet_period": 1, "startup_jitter": 1},
            }
            node.configure(defaults)
            node.configure(config or {})
            stack.callback(node.stop)
            node.start(wait=False)
        for node in nodes:
            node.wait()
        for node in nodes[1:]:
            nodes[0].put(f"/_node/_local/_nodes/{node.name}", {})
        wait_connected(nodes)
        nodes[0].reset()
        yield nodes
