# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""InfluxDB in a history that leads from 1.x to 2.x. Clients keep the API of 1.x; users become v1 authorizations."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import closing
from copy import deepcopy
from pathlib import Path
from typing import Any, ClassVar

from conftest import packages

from dbfleet_lab.clients import influxdb2_api as api
from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.datasets.influxdb2_fixture import ORG, TOKEN
from dbfleet_lab.packaging import influxdb2_packages
from histories.host import Host
from histories.influxdb import DATABASE, InfluxDB
from histories.model import Model, release
from histories.product import Observation
from histories.steps import Setting

V1 = "1.8.10"


class InfluxDB2(InfluxDB):
    lab_versions = (V1, *influxdb2_packages.VERSIONS)
    settings: ClassVar = {"buckets": InfluxDB.settings["buckets"]}
    _v1: Model | None = None
    """While the node has 2.x, the model at the conversion."""

    @classmethod
    def chain(cls) -> Sequence[str]:
        return cls.lab_versions

    def prepare(self) -> None:
        super().prepare()
        self.configure(self.hosts[0], "file", InfluxDB.settings["auth"], "true")
        self.restart(self.hosts[0])
        self.model.edits["file"]["auth"] = "true"

    def package(self, version: str) -> Path:
        return super().package(version) if version == V1 else packages() / influxdb2_packages.file_name(version)

    def reads(self, version: str, writer: str) -> bool:
        return version == writer or (writer != V1 and release(version) > release(writer))

    def install(self, host: Host, version: str) -> None:
        if not self._v1:
            # Without a conversion, 2.x has no configuration that turns usage reporting off.
            host.sh(f"systemctl {'unset' if version == V1 else 'set'}-environment INFLUXD_REPORTING_DISABLED=true")
        super().install(host, version)

    def variables(self) -> dict[str, Any]:
        """The operator accepts only those losses of a rollback that the history has caused."""
        v1, accepted = self._v1 or self.model, ["passwords-short", "clients-statement", "clients-delete"]
        accepted += ["clients-unchecked"]  # every restart of 2.x resets the counters that show its clients
        if v1.passwords != self.model.passwords:
            accepted += ["metadata-since", "access-privileges"]
        if v1.settings != self.model.settings:
            accepted += ["config-since"]
        login = dict(zip(("influxdb_admin_user", "influxdb_admin_password"), v1.login, strict=True))
        return {**login, "influxdb_token": TOKEN, "influxdb_org": ORG, "fleet_accept": accepted}

    def arrived(self) -> None:
        """A conversion puts all settings into the file. Its rollback returns to the users and settings of 1.x."""
        model, v1 = self.model, self._v1
        if model.path[-1] != V1 and not v1:
            self._v1 = deepcopy(model)
            model.edits.update(file=model.settings, env={})
        elif model.path[-1] == V1 and v1:
            self.hosts[0].sh("rm -f /etc/influxdb/config.toml")  # an edited one stays, and blocks the next conversion
            model.passwords, model.administrators, model.edits = v1.passwords, v1.administrators, v1.edits
            self._v1 = None

    def configure(self, host: Host, place: str, setting: Setting, value: str) -> None:
        key = f"influxql-{setting.key}"
        if not self._v1:
            super().configure(host, place, setting, value)
        elif place == "file":
            host.set_key("/etc/influxdb/config.toml", "", key, value)
        else:
            host.set_key("/etc/default/influxdb2", "", f"INFLUXD_{key}".upper().replace("-", "_"), value)

    def set_password(self, user: str, password: str, is_admin: bool) -> None:
        if not self._v1:
            super().set_password(user, password, is_admin)
            return
        with self._operator() as client:
            if known := self._authorizations().get(user):
                api.call(client, "POST", f"{api.V1_AUTHORIZATIONS}/{known['id']}/password", {"password": password})
                return
            mappings = api.mappings(client, DATABASE)
            buckets, privilege = sorted({one["bucketID"] for one in mappings}), "ALL PRIVILEGES" if is_admin else "READ"
            api.create_v1_user(client, mappings[0]["orgID"], (user, password), buckets, privilege)

    def observe(self, host: Host) -> Iterator[Observation]:
        if not self._v1:
            yield from super().observe(host)
            return
        model = self.model
        yield "anonymous query", self._get("SHOW DATABASES", None)[0], 401
        writes = {
            user: any(one["action"] == "write" for one in authorization["permissions"])
            for user, authorization in self._authorizations().items()
        }
        yield "users, and whether they write", writes, {user: user in model.administrators for user in model.passwords}
        if limit := model.settings.get("buckets"):
            yield "setting buckets", self._has_buckets(int(limit)), True

    def _authorizations(self) -> dict[str, api.Item]:
        with self._operator() as client:
            return {one["token"]: one for one in api.call(client, "GET", api.V1_AUTHORIZATIONS)["authorizations"]}

    def _operator(self) -> closing[Influx]:
        return closing(Influx(self.hosts[0].address, token=TOKEN))
