# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""InfluxDB 1.x, InfluxDB 2 and InfluxDB Enterprise. OSS servers in one fleet_cluster are independent."""

from __future__ import annotations

import posixpath
import shlex
from urllib.parse import urlsplit

from .....module_utils._restore.products.influxdb1 import statement
from .....module_utils._restore.products.influxdb2 import bucket_update
from .....module_utils._restore.records import Outcome, Policy, Recovery
from .product import Product


class Enterprise(Product):
    is_online = True


class InfluxDB1(Product):
    variables = {"username": "influxdb_admin_user", "password": "influxdb_admin_password"}  # noqa: RUF012
    login_settings = "[http] auth-enabled"
    can_check_password = False  # Python has no bcrypt
    held = "subscriptions and usage reporting"

    def recovery(self, recovery: Recovery) -> str:
        settings = f'auth-enabled = false and bind-address = "127.0.0.1:8086" under [http] in {recovery["file"]}'
        if recovery["needs_variables"]:
            settings = "the variables INFLUXDB_HTTP_AUTH_ENABLED=false and INFLUXDB_HTTP_BIND_ADDRESS=127.0.0.1:8086"
        restart = "recreate the container" if self.node.server.get("container") else "restart the server"
        return (
            f"If that is lost, set {settings}, and {restart}. Use SET PASSWORD or CREATE USER in influx, undo both"
            f" settings, and {restart} again."
        )

    def label(self, policy: Policy) -> str:
        return f'policy "{policy["database"]}"."{policy["policy"]}"'

    def shortening(self, outcome: Outcome, checks_logins: bool) -> str:
        server = self.node.server
        url = urlsplit(server["ready"]["url"])
        command = ["influx"]
        if container := server.get("container"):
            selection = container["selection"]
            variables = ["-e", "INFLUX_USERNAME", "-e", "INFLUX_PASSWORD"]
            command = [selection["engine"], "exec", *variables, selection["name"], "influx"]
        elif server.get("binary"):
            command = [posixpath.join(posixpath.dirname(server["binary"]), "influx")]
        command += ["-host", str(url.hostname), "-port", str(url.port)]
        if url.scheme == "https":
            command += ["-ssl", "-unsafeSsl"]  # the certificate is not for the node's local address
        command += ["-execute", statement(outcome["policy"], outcome["usual"])]
        login = ", with an administrator's INFLUX_USERNAME and INFLUX_PASSWORD exported" if checks_logins else ""
        return f"{login}:\n{shlex.join(command)}"


class InfluxDB2(Product):
    variables = {"token": "influxdb_token"}  # noqa: RUF012
    held = "replications, scrapers, tasks, checks, notification rules and usage reporting"

    def recovery(self, recovery: Recovery) -> str:
        server = self.node.server
        bolt = self.node.found["manifest"]["data"]["bolt"]
        selection = (server.get("container") or {}).get("selection")
        is_lost_at_stop = selection and not selection["unit"] and recovery["is_removed_at_stop"]
        if is_lost_at_stop or "user" not in recovery:
            return f"If that is lost, stop the server, and run influxd recovery auth create-operator on {bolt}."

        program = [server.get("binary") or "influxd"]
        if selection:
            options = ["--rm", "--network=none", "--security-opt=label=disable", "--user=0", "--entrypoint=influxd"]
            program = [selection["engine"], "run", *options, f"--volume={bolt}:/influxd.bolt", recovery["image"]]
            bolt = "/influxd.bolt"
        create = [*program, "recovery", "auth", "create-operator", f"--bolt-path={bolt}"]
        create += [f"--org={recovery['organization']}", f"--username={recovery['user']}"]
        commands = [self._service_command(recovery, "stop"), create, self._service_command(recovery, "start")]
        text = (
            "If that is lost, run these as root on the node. They restart the server, and print a new Recovery Token:"
        )
        return "\n".join([text, *map(shlex.join, commands)])

    def _service_command(self, recovery: Recovery, verb: str) -> list[str]:
        server = self.node.server
        if container := server.get("container"):
            selection = container["selection"]
            if selection["unit"]:
                return ["systemctl", verb, selection["unit"]]
            return [selection["engine"], verb, selection["name"]]
        if recovery["has_systemd"]:
            return ["systemctl", verb, server["service"]]
        return ["service", server["service"], verb]

    def label(self, policy: Policy) -> str:
        return f'bucket "{policy["name"]}" ({policy["database"]})'

    def shortening(self, outcome: Outcome, checks_logins: bool) -> str:
        """Use curl, because the server's package has no client. The token reaches it through a pipe."""
        url = urlsplit(self.node.server["ready"]["url"])
        curl = ["curl", "-fsSg", "-K", "-", "-X", "PATCH", "-d", bucket_update(outcome["usual"])]
        if url.scheme == "https":
            curl.append("--insecure")
        command = shlex.join([*curl, f"{url.scheme}://{url.netloc}/api/v2/buckets/{outcome['policy']['database']}"])
        if container := self.node.server.get("container"):
            selection = container["selection"]
            inspect = [selection["engine"], "inspect", "--type=container", "-f", "{{.State.Pid}}", selection["name"]]
            command = f'nsenter --net --target "$({shlex.join(inspect)})" {command}'
        header = """printf 'header = "Authorization: Token %s"' "$INFLUX_TOKEN\""""
        return f", with an operator token in INFLUX_TOKEN:\n{header} | {command}"
