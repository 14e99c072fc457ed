# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plans the paths and the configuration of 2.x for a server of 1.x, and names what it will no longer do."""

from __future__ import annotations

import json
import posixpath
import re
from collections.abc import Iterator, Sequence

from ansible.module_utils.common.text.formatters import bytes_to_human

from ....module_utils._errors import name_list
from ....module_utils._influxdb.server.settings import PING, QUERY
from ....module_utils._influxdb.v2 import settings as v2_settings
from ....module_utils._influxdb.v2.translation import dropped, translate, unused
from ....module_utils._service.observer import digest
from ....module_utils._service.rule import ALLOWED, REFUSED
from ..._node.checks import finding, some
from ..._records import Facts, Finding, Severity
from ..._versions import release
from .checks import CONFIG_PATH

ENVIRONMENT_PATH = "/etc/default/influxdb2"
PACKAGED_DIRECTORY = "/var/lib/influxdb"
PASSWORD_LENGTHS = range(8, 73)
LOGIN_CHECKS_LENGTH = (2, 7, 6)
CLOSED = {"[http] ping-auth-enabled": "metrics-disabled", "[http] pprof-auth-enabled": "pprof-disabled"}
"""Where 2.x cannot require a login, the conversion turns the endpoint off."""


def v2_paths(data_dir: str, directory: str) -> dict[str, str]:
    """Return the path settings of 2.x. By default it is beside the data of 1.x, which hard links must reach."""
    parent = posixpath.dirname(data_dir.rstrip("/"))
    directory = posixpath.normpath(
        directory or (parent if parent == PACKAGED_DIRECTORY else posixpath.join(parent, "influxdb2"))
    )
    return {
        f"{name}-path": posixpath.join(directory, file)
        for name, file in (("bolt", "influxd.bolt"), ("sqlite", "influxd.sqlite"), ("engine", "engine"))
    }


def new_server(paths: Facts, observation: Facts) -> tuple[dict[str, str], Facts]:
    """Return the configuration of 2.x, and its summary as influxdb2_node_info gives it."""
    values = {**paths, **translate(observation["settings"], observation["defaults"])}
    return values, {**v2_settings.summary(values), "config_files": [CONFIG_PATH]}


def files(values: Facts, runtime: Facts) -> dict[str, str]:
    """Return the content of the configuration and of the environment file, by path."""

    def toml(value: str) -> str:
        return value if re.fullmatch("true|false|0|[1-9][0-9]*", value) else json.dumps(value, ensure_ascii=False)

    variables = {v2_settings.CONFIG_PATH: CONFIG_PATH, **runtime}
    return {
        CONFIG_PATH: "".join(f"{key} = {toml(values[key])}\n" for key in sorted(values)),
        ENVIRONMENT_PATH: "".join(f"{name}={value}\n" for name, value in variables.items()),
    }


def setup_findings(token: str, org: str, user: str, password: str, directory: str) -> list[Finding]:
    """Return an error if 2.x cannot be set up with the role's variables."""
    problems = [
        *(
            f"influxdb_{name} is not set"
            for name, value in (("token", token), ("org", org), ("admin_user", user))
            if not value
        ),
        *(
            ["influxdb_token has a space, a colon or a character outside ASCII"]
            if re.search("[^!-9;-~]", token)
            else []
        ),
        *(
            []
            if len(password.encode()) in PASSWORD_LENGTHS
            else ["influxdb_admin_password does not have 8 to 72 characters"]
        ),
        *(["influxdb_v2_dir is not an absolute path"] if directory and not posixpath.isabs(directory) else []),
    ]
    remedy = "set them; they become the operator token, the organization and the primary user of 2.x"
    return (
        [finding("setup-incomplete", "error", f"InfluxDB 2 cannot be set up: {'; '.join(problems)}", remedy)]
        if problems
        else []
    )


def start_findings(custom_start_files: Sequence[str], version: str) -> list[Finding]:
    """Return an error if the service's definition fits only the major version that runs now."""
    message = (
        f"{some(custom_start_files)} would start {version} with the command or the environment of the installed version"
    )
    remedy = "use the packaged unit; keep your other settings in a drop-in without ExecStart, Type and PIDFile, and restart the service"
    return [finding("service-customized", "error", message, remedy)] if custom_start_files else []


def override_findings(overrides: Facts, values: Facts) -> list[Finding]:
    """Return an error if variables would give 2.x other settings than the converted ones, which are values."""
    planned = {
        v2_settings.variable(key): digest(value) for key, value in {**values, "config-path": CONFIG_PATH}.items()
    }
    names = [
        f"{name} in {one['source']}" for name, one in sorted(overrides.items()) if one["digest"] != planned.get(name)
    ]
    message = f"1.x ignores these variables, but they would override the converted configuration: {', '.join(names)}"
    remedy = "remove them and run systemctl daemon-reload; no restart is needed. Set them again after the conversion"
    return [finding("service-customized", "error", message, remedy)] if names else []


def replaced_findings(present: str, generated: str) -> list[Finding]:
    """Return a blocker if an earlier attempt has left a configuration with settings of its own."""
    lines = {line.strip() for line in present.splitlines()} - {"", *generated.splitlines()}
    if all(line.startswith(("#", "bolt-path", "sqlite-path", "engine-path")) for line in lines):
        return []
    message = f"{CONFIG_PATH} exists, and the configuration that is converted from 1.x replaces it"
    remedy = "make its settings, such as TLS and the address, in the configuration of 1.x; then move it away"
    return [finding("config-replaced", "blocker", message, remedy)]


def place_findings(found: Facts, paths: Facts) -> Iterator[Finding]:
    """Yield the findings about the directory of 2.x. found is a result of influxdb2_change_info."""
    disk, engine = found["disk"], paths["engine-path"]
    needed, free = (bytes_to_human(disk[name]) for name in ("needed", "free"))
    if found["obstacle"]:
        yield finding(
            "v2-directory", "error", found["obstacle"], "correct that, or set influxdb_v2_dir to another directory"
        )
    elif disk["needed"] > disk["free"]:
        remedy = "free disk space, or set influxdb_v2_dir to a directory on a larger file system"
        yield finding("v2-directory", "error", f"{engine} needs {needed}, and {free} are free", remedy)
    elif not disk["links"]:
        message = (
            f"{engine} is on another file system than the data, so {needed} are copied while the server still runs"
        )
        yield finding("v2-copy", "warning", message, "check that it suits the future data, or set influxdb_v2_dir")


def service_findings(found: Facts) -> list[Finding]:
    """Return a finding for each kind of client and work that 2.x does not serve."""
    seen = found["observation"]
    users = {name for name, privileges in found["grants"].items() if privileges}
    kinds: tuple[tuple[str, Severity, str, Sequence[str], str], ...] = (
        (
            "continuous-queries",
            "blocker",
            "2.x does not run continuous queries",
            [name for name in seen["jobs"] if name.startswith("continuous query")],
            "save the output of SHOW CONTINUOUS QUERIES, and create a Flux task for each after the upgrade",
        ),
        (
            "subscriptions",
            "blocker",
            "2.x has no subscriptions",
            [name for name in seen["jobs"] if name.startswith("subscription")],
            "let the clients or Telegraf write to the subscribers too, or create a replication after the upgrade",
        ),
        (
            "users-limited",
            "warning",
            "Only the primary user can manage 2.x. These users change",
            [f"{name} can read and write all buckets" for name in sorted(seen["administrators"])]
            + [f"{name} has no grants and is left out" for name in sorted(found["grants"]) if name not in users],
            "give clients that create databases an API token",
        ),
    )
    return [
        finding(
            id_,
            level,
            f"{lead}: {name_list(list(items), 20)}",
            f"{remedy}; then add {id_} to fleet_accept" if level == "blocker" else remedy,
        )
        for id_, level, lead, items, remedy in kinds
        if items
    ]


def _decision(id_: str, message: str, remedy: str) -> Finding:
    return finding(id_, "blocker", message, f"{remedy}; then add {id_} to fleet_accept")


def password_findings(found: Facts, target: str, admin_user: str, gets_users: bool) -> Iterator[Finding]:
    """gets_users: the remedy of another finding creates users. Only a login shows that the role has the administrator's password."""
    known = admin_user if found["observation"]["anonymous"][QUERY] == REFUSED else None
    users = ["those that you create for clients without credentials"] if gets_users else []
    users += [name for name, privileges in sorted(found["grants"].items()) if privileges and name != known]
    if users and release(target) >= LOGIN_CHECKS_LENGTH:
        yield _decision(
            "passwords-short",
            f"{target} refuses a password of fewer than 8 characters, and the stored hash does not show the length for these users:"
            f" {name_list(users, 20)}",
            "check their clients, and lengthen short passwords first with SET PASSWORD",
        )
    if found["grants"].get(admin_user):
        message = (
            f"In 2.x, {admin_user} has one password as the primary user, and keeps that of 1.x for /query and /write"
        )
        yield finding(
            "password-twice", "info", message, "change both together: influx user password, influx v1 auth set-password"
        )


def setting_findings(found: Facts) -> Iterator[Finding]:
    """Name every customized setting that is not carried, and the access that follows."""
    seen = found["observation"]
    lacking = dropped(seen["settings"], seen["defaults"])
    if lacking := lacking + [f'database "{name}", which has no retention policy' for name in found["without_policy"]]:
        remedy = "enforce such limits and logs in a proxy, if you need them"
        yield _decision("settings-dropped", f"2.x has no counterpart of: {', '.join(lacking)}", remedy)
    if seen["anonymous"][PING] == REFUSED:
        yield _decision(
            "access-anonymous", f"2.x allows without credentials: {PING}, GET /health", "restrict them in a proxy"
        )
    if names := unused(seen["settings"], seen["defaults"]):
        carried = translate(seen["settings"], seen["defaults"])
        texts = [
            f"{name} (instead: {CLOSED[name]} = true, also for clients with a login)"
            if CLOSED.get(name) in carried
            else name
            for name in names
        ]
        yield finding("settings-unused", "warning", f"These settings have no effect in 2.x: {', '.join(texts)}", "")


def access_findings(observation: Facts, usage: Facts) -> Iterator[Finding]:
    """Yield the configured ways into 1.x that 2.x lacks. They block only if their clients could not have been seen."""
    settings, is_blind = observation["settings"], not usage or bool(usage["gaps"])
    inputs = [
        f"{name.partition(' ')[0]} on {value}"
        for name, value in sorted(settings.items())
        if re.match(r"\[\[.* bind-address$", name)
    ]
    logged = (
        [f"the socket {settings['[http] bind-socket']}"] if settings.get("[http] unix-socket-enabled") == "true" else []
    )
    logged += ["JWT logins ([http] shared-secret)"] if settings.get("[http] shared-secret") else []
    if observation["anonymous"][QUERY] == ALLOWED:
        message = "Authentication is off, so passwords and grants are untested, and 2.x requires both"
        remedy = (
            "create users with grants and passwords of at least 8 characters in 1.x, and give each client its login"
        )
        yield _unless_seen("anonymous-clients", is_blind, message, remedy)
    if inputs or logged:
        message = f"2.x accepts only HTTP over TCP, with a password or a token: {name_list(inputs + logged, 20)}"
        remedy = "move any clients of these to Telegraf or the HTTP API"
        yield _unless_seen("inputs-unsupported", is_blind and bool(logged or not usage.get("sources")), message, remedy)


def _unless_seen(id_: str, is_blind: bool, message: str, remedy: str) -> Finding:
    if is_blind:
        return finding(
            id_, "blocker", f"{message}. Not all clients could be seen", f"{remedy}; then add {id_} to fleet_accept"
        )
    return finding(id_, "warning", message, remedy)


def rollback_findings(requires_login: bool, changes: Sequence[str]) -> Iterator[Finding]:
    """Yield what the configuration of 1.x would undo. changes: the settings that were made for 2.x, or else the edited files."""
    if not requires_login:
        message = "1.x has authentication off, so requests without credentials gain access again"
        remedy = "set auth-enabled = true in the configuration of 1.x first, or add access-anonymous to fleet_accept"
        yield finding("access-anonymous", "blocker", message, remedy)
    if changes:
        message = f"1.x starts with its own configuration, which lacks what was set for 2.x: {'; '.join(changes)}"
        remedy = "make the same settings in the configuration of 1.x, then add config-since to fleet_accept"
        yield finding("config-since", "blocker", message, remedy)
