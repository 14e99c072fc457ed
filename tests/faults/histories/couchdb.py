# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""CouchDB in a history. Settings are read through each node's API."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping
from functools import cached_property
from typing import Any, ClassVar

from couchdb_fleet import Cluster

from dbfleet_lab.clients.couchdb_api import PORT, Couch
from dbfleet_lab.shell import LabError, wait_until
from histories.host import Host
from histories.model import release
from histories.product import Observation, Product
from histories.steps import Setting

DATABASE = "history"
CONFIG = ("_node", "_local", "_config")
ETC, ENVIRONMENT = "/opt/couchdb/etc", "/etc/default/couchdb"
FILES = {"max_http_request_size": "local.d/50-site.ini"}
"""The keys that are not set in local.ini. Once this file exists, the API writes to it."""
READ_ENVIRONMENT = f"""
systemctl cat couchdb | grep -q ^EnvironmentFile && exit
mkdir -p /etc/systemd/system/couchdb.service.d
printf '[Service]\\nEnvironmentFile={ENVIRONMENT}\\n' > /etc/systemd/system/couchdb.service.d/site.conf
"""


class CouchDB(Product):
    name, kind, port = "couchdb", Cluster, PORT
    lab_versions = ("3.2.2", "3.3.1")
    settings: ClassVar = {
        "auth": Setting("chttpd", "require_valid_user_except_for_up", ("file",), ("true",)),
        "uuids": Setting("uuids", "max_count", ("file",), range(100, 900)),
        "request": Setting("chttpd", "max_http_request_size", ("file",), range(50_000_000, 90_000_000)),
        "document": Setting("couchdb", "max_document_size", ("api",), range(5_000_000, 7_000_000)),
        "timeout": Setting("chttpd_auth", "timeout", ("api",), range(1000, 4000)),
        "processes": Setting("", "+P", ("env",), (2**17, 2**19)),
    }
    settling = 30
    package_restarts = True

    def prepare(self) -> None:
        for host in self.hosts:
            # The model tries former passwords, which locks a user out from 3.4 on.
            self._node(host).put(*CONFIG, "chttpd_auth_lockout", "threshold", body="100000")
            if len(self.hosts) > 1:
                # After its peers have restarted, a node can miss a password change until the cached user expires.
                self._node(host).put(*CONFIG, "chttpd_auth_cache", "max_lifetime", body="5000")
                self.restart(host)
        self._client().put(DATABASE)
        view = {"map": "function (doc) { emit(doc.value % 10, doc.value); }", "reduce": "_count"}
        self._client().put(DATABASE, "_design/values", body={"views": {"all": view}})

    def variables(self) -> dict[str, Any]:
        return {"cloudant_db_admin_password": self.model.login[1]}

    def version(self, host: Host) -> str:
        return self._node(host).version()

    def write(self, values: Mapping[int, int | None]) -> None:
        client = self._client()
        rows = client.post(DATABASE, "_all_docs", body={"keys": [str(key) for key in values]})["rows"]
        known = {
            row["id"]: {"_rev": row["value"]["rev"]} for row in rows if "id" in row and not row["value"].get("deleted")
        }
        documents = [
            {"_id": str(key), "value": value, "_deleted": value is None, **known.get(str(key), {})}
            for key, value in values.items()
        ]
        if refused := [one for one in client.post(DATABASE, "_bulk_docs", body={"docs": documents}) if "error" in one]:
            raise LabError(f"documents were refused: {refused}")

    def read(self, host: Host) -> dict[int, int]:
        """Read the view, which needs the node's JavaScript engine too."""
        status, text = self.request(host, f"/{DATABASE}/_design/values/_view/all?reduce=false", self.model.login)
        if status != 200:
            raise LabError(f"{host.name} answered the view with {status}: {text}")
        return {int(row["id"]): row["value"] for row in json.loads(text)["rows"]}

    def configure(self, host: Host, place: str, setting: Setting, value: str) -> None:
        if place == "api":
            self._node(host).put(*CONFIG, setting.section, setting.key, body=value)
        elif place == "file":
            file = f"{ETC}/{FILES.get(setting.key, 'local.ini')}"
            host.sh(f"test -d {ETC}/local.d || install -d -o couchdb -g couchdb {ETC}/local.d")
            host.set_key(file, setting.section, setting.key, value)
            host.sh(f"chown couchdb: {file}")
        else:
            # The lab's launcher extends ERL_FLAGS, which preflight would take for an edit since the start.
            host.set_key(ENVIRONMENT, "", "ERL_ZFLAGS", f'"{setting.key} {value}"')
            host.sh(READ_ENVIRONMENT)

    def restart(self, host: Host) -> None:
        super().restart(host)
        wait_until(f"{host.name} has rejoined", lambda: len(self._node(host).members()[0]) == len(self.hosts), 120)

    def _keeps_formats(self, host: Host) -> bool:
        return bool(host.sh(f"find {ETC} -name 00-dbfleet-rollback.ini -exec grep -l pbkdf2_prf {{}} \\;"))

    def loses_data(self, host: Host, version: str) -> bool:
        return release(version) < (3, 4) <= release(self.model.path[-1]) and not self._keeps_formats(host)

    def install(self, host: Host, version: str) -> None:
        """A version before 3.4 destroys the administrators' newer hashes. Follow the advice of status."""
        files = f"{ETC}/local.ini {ETC}/local.d"
        newer = (
            host.sh(f"grep -rsHoP '^\\w+(?= *= *-pbkdf2:)' {files} || true").split()
            if release(version) < (3, 4)
            else []
        )
        super().install(host, version)
        if release(self.model.backups.get(version, version)) < (3, 4) <= release(version) and not self._keeps_formats(
            host
        ):
            del self.model.backups[version]  # its version cannot read the new formats
        if not newer:
            return
        if self.model.has_record == {True}:
            [node] = self.fleet.run(playbook="status", **self.variables()).status_nodes
            assert any("[admins]" in finding["message"] for finding in node["drift"]), node
        for file, user in (line.split(":") for line in newer):
            host.set_key(file, "admins", user, self.model.passwords[user][-1])
            host.sh(f"chown couchdb: {file}")
        self.restart(host)

    def set_password(self, user: str, password: str, is_admin: bool) -> None:
        if is_admin:
            for host in self.hosts:
                self._node(host).put(*CONFIG, "admins", user, body=password)
            return
        path = ("_users", f"org.couchdb.user:{user}")
        known = (
            self._client().get(*path) if user in self.model.passwords else {"name": user, "roles": [], "type": "user"}
        )
        self._client().put(*path, body={**known, "password": password})

    def logs_in(self, host: Host, login: tuple[str, str]) -> bool:
        status, text = self.request(host, "/_session", login)
        return status == 200 and json.loads(text)["userCtx"]["name"] == login[0]

    def observe(self, host: Host) -> Iterator[Observation]:
        model, node = self.model, self._node(host)
        config = node.get(*CONFIG)
        yield "health", node.up()["status"], "ok"
        yield "connected and configured members", [len(names) for names in node.members()], [len(self.hosts)] * 2
        yield "anonymous request", self.request(host, "/", None)[0], 401 if model.requires_login else 200
        yield "anonymous read", self.request(host, f"/{DATABASE}", None)[0], 401
        yield "administrators", set(config["admins"]), model.administrators
        config[""] = {"+P": str(node.get("_node", "_local", "_system")["process_limit"])}
        for name, value in model.settings.items():
            setting = self.settings[name]
            yield f"setting {name}", config.get(setting.section, {}).get(setting.key), value

    @cached_property
    def _entrance(self) -> str:
        """The address that clients use."""
        return self.fleet.load().balancer.address if len(self.hosts) > 1 else self.hosts[0].address

    def _client(self) -> Couch:
        return Couch(self._entrance, self.model.login)

    def _node(self, host: Host) -> Couch:
        return Couch(host.address, self.model.login)
