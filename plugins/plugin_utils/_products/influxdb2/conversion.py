# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plans the paths and the configuration of 2.x for a server of 1.x, and names what it will no longer do.

What prevents the conversion is an error: an incomplete setup, a customized service, or an unusable directory. What 2.x
cannot continue is a blocker for the operator to accept: subscriptions, and settings without a counterpart.
Inputs and anonymous access block here only if their clients could not be seen; the clients that were seen
are judged by ../influxdb/clients.py.

The stored hashes do not show which passwords are too short for 2.x, so that finding names every user who may have one.
Nothing here contacts the node. change_info is the result of influxdb2_change_info for the planned conversion.
"""

from __future__ import annotations

import json
import posixpath
import re
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from ....module_utils._errors import name_list
from ....module_utils._evidence import release_note, unknown
from ....module_utils._influxdb.server.settings import PING, QUERY
from ....module_utils._influxdb.v2 import settings as v2_settings
from ....module_utils._influxdb.v2.translation import dropped, translate, unused
from ....module_utils._service.observer import digest
from ....module_utils._service.rule import ALLOWED, REFUSED
from ....module_utils._text import byte_size
from ....module_utils._version_rules.influxdb import LOGIN_CHECKS_LENGTH
from ..._node.checks import finding, some
from ..._records import Facts, Finding
from ..._records.influxdb import ChangeInfo
from ..._records.node import Usage
from ..._versions import release
from .checks import CONFIG_PATH, NAMES_SHOWN

SERIES_LIMITS = ("[data] max-series-per-database", "[data] max-values-per-tag")
ENVIRONMENT_PATH = "/etc/default/influxdb2"
PACKAGED_DIRECTORY = "/var/lib/influxdb"


PASSWORD_LENGTHS = range(8, 73)
"""In bytes: what the setup of 2.x accepts."""
INVALID_IN_TOKEN = re.compile("[^!-9;-~]")
"""Anything but printable ASCII, and also the space and the colon."""
TOML_LITERAL = re.compile("true|false|0|[1-9][0-9]*")
INPUT_ADDRESS = re.compile(r"\[\[.* bind-address$")
"""Matches the name of the setting that has an input's address."""
DISABLED_INSTEAD = {"[http] ping-auth-enabled": "metrics-disabled", "[http] pprof-auth-enabled": "pprof-disabled"}
"""Where 2.x cannot require a login, the conversion turns the endpoint off."""


class NewServer(NamedTuple):
    """The planned server of 2.x."""

    config: dict[str, str]  # the values of config.toml
    settings: Facts  # their summary, as influxdb2_node_info gives it


def v2_paths(data_dir: str, directory: str) -> dict[str, str]:
    """Return the path settings of 2.x. directory is influxdb_v2_dir, and data_dir is that of 1.x."""
    directory = posixpath.normpath(directory or _default_directory(data_dir))
    return {
        "bolt-path": posixpath.join(directory, "influxd.bolt"),
        "sqlite-path": posixpath.join(directory, "influxd.sqlite"),
        "engine-path": posixpath.join(directory, "engine"),
    }


def _default_directory(data_dir: str) -> str:
    """Return a directory beside the data of 1.x, which hard links must reach."""
    parent = posixpath.dirname(data_dir.rstrip("/"))
    if parent == PACKAGED_DIRECTORY:
        return parent
    return posixpath.join(parent, "influxdb2")


def new_server(paths: Facts, observation: Facts) -> NewServer:
    """Return the server that has these paths, and the translated settings of the observed 1.x."""
    config = {**paths, **translate(observation["settings"], observation["defaults"])}
    settings = {**v2_settings.summary(config), "config_files": [CONFIG_PATH]}
    return NewServer(config, settings)


def files(values: Facts, runtime: Facts) -> dict[str, str]:
    """Return the content of the configuration with values, and of the environment file with runtime, by path."""
    variables = {v2_settings.CONFIG_PATH: CONFIG_PATH, **runtime}
    return {
        CONFIG_PATH: "".join(f"{key} = {_toml_text(values[key])}\n" for key in sorted(values)),
        ENVIRONMENT_PATH: "".join(f"{name}={value}\n" for name, value in variables.items()),
    }


def _toml_text(value: str) -> str:
    """Return a boolean or a whole number as it is, and any other value in quotes."""
    if TOML_LITERAL.fullmatch(value):
        return value
    return json.dumps(value, ensure_ascii=False)


def setup_findings(token: str, org: str, user: str, password: str, directory: str) -> list[Finding]:
    """Return an error if 2.x cannot be set up with the role's variables."""
    problems = []
    if not token:
        problems.append("influxdb_token is not set")
    if not org:
        problems.append("influxdb_org is not set")
    if not user:
        problems.append("influxdb_admin_user is not set")
    if INVALID_IN_TOKEN.search(token):
        problems.append("influxdb_token has a space, a colon or a character outside ASCII")
    if len(password.encode()) not in PASSWORD_LENGTHS:
        problems.append("influxdb_admin_password does not have 8 to 72 characters")
    if directory and not posixpath.isabs(directory):
        problems.append("influxdb_v2_dir is not an absolute path")
    if not problems:
        return []
    remedy = "set them; they become the operator token, the organization and the primary user of 2.x"
    return [finding("setup-incomplete", "error", f"InfluxDB 2 cannot be set up: {'; '.join(problems)}", remedy)]


def start_findings(custom_start_files: Sequence[str], version: str) -> list[Finding]:
    """Return an error if the service's definition fits only the major version that runs now."""
    if not custom_start_files:
        return []
    message = (
        f"{some(custom_start_files)} would start {version} with the command or the environment of the installed version"
    )
    remedy = "use the packaged unit; keep your other settings in a drop-in without ExecStart, Type and PIDFile, and restart the service"
    return [finding("service-customized", "error", message, remedy)]


def override_findings(overrides: Facts, values: Facts) -> list[Finding]:
    """Return an error if environment variables would give 2.x other settings than values, the converted ones.

    overrides has the source and the digest of each variable's value, by its name.
    """
    planned = {**values, "config-path": CONFIG_PATH}
    planned_digests = {v2_settings.variable(key): digest(value) for key, value in planned.items()}
    conflicts = []
    for name, override in sorted(overrides.items()):
        if override["digest"] != planned_digests.get(name):
            conflicts.append(f"{name} in {override['source']}")
    if not conflicts:
        return []
    message = (
        f"1.x ignores these variables, but they would override the converted configuration: {', '.join(conflicts)}"
    )
    remedy = "remove them and run systemctl daemon-reload; no restart is needed. Set them again after the conversion"
    return [finding("service-customized", "error", message, remedy)]


def replaced_findings(present: str, generated: str) -> list[Finding]:
    """Return a blocker if an earlier attempt has left a configuration with settings of its own."""
    present_lines = {line.strip() for line in present.splitlines() if line.strip()}
    lost_lines = present_lines - set(generated.splitlines())
    if all(line.startswith(("#", "bolt-path", "sqlite-path", "engine-path")) for line in lost_lines):
        return []
    message = f"{CONFIG_PATH} exists, and the configuration that is converted from 1.x replaces it"
    remedy = "make its settings, such as TLS and the address, in the configuration of 1.x; then move it away"
    return [finding("config-replaced", "blocker", message, remedy, subjects=[CONFIG_PATH])]


def place_findings(change_info: ChangeInfo, paths: Facts) -> Iterator[Finding]:
    """Yield a finding if the directory of 2.x is unusable, too small, or out of the reach of hard links."""
    disk = change_info["disk"]
    engine = paths["engine-path"]
    needed = byte_size(disk["needed"])
    free = byte_size(disk["free"])
    if change_info["obstacle"]:
        remedy = "correct that, or set influxdb_v2_dir to another directory"
        yield finding("v2-directory", "error", change_info["obstacle"], remedy)
    elif disk["needed"] > disk["free"]:
        remedy = "free disk space, or set influxdb_v2_dir to a directory on a larger file system"
        yield finding("v2-directory", "error", f"{engine} needs {needed}, and {free} are free", remedy)
    elif not disk["links"]:
        message = (
            f"{engine} is on another file system than the data, so {needed} are copied while the server still runs"
        )
        yield finding("v2-copy", "warning", message, "check that it suits the future data, or set influxdb_v2_dir")


def facts_for_rollback(observation: Facts) -> Facts:
    """Return what the plan of a rollback can no longer ask 1.x. series_limits is left out if they are unknown."""
    facts: dict[str, object] = {"has_continuous_queries": bool(_continuous_queries(observation))}
    limits = [observation["settings"].get(name, "") for name in SERIES_LIMITS]
    if all(limit.isdigit() for limit in limits):
        facts["series_limits"] = [int(limit) for limit in limits if limit != "0"]
    return facts


def _continuous_queries(observation: Facts) -> list[str]:
    return [job for job in observation["jobs"] if job.startswith("continuous query")]


def service_findings(change_info: ChangeInfo) -> list[Finding]:
    """Return the blocker for subscriptions. Continuous queries are judged in downsampling/findings.py."""
    observation = change_info["observation"]
    findings = []
    if subscriptions := [job for job in observation["jobs"] if job.startswith("subscription")]:
        message = f"2.x has no subscriptions: {name_list(subscriptions, NAMES_SHOWN)}"
        remedy = "let the clients or Telegraf write to the subscribers too, or create a replication after the upgrade"
        findings.append(_blocker("subscriptions", message, remedy, subjects=subscriptions))
    return findings


def user_findings(change_info: ChangeInfo, admin_user: str) -> Iterator[Finding]:
    """Yield a finding for each way in which users lose rights. admin_user becomes the primary user."""
    effect = "In 2.x, an administrator's login of 1.x can only read and write the converted buckets"
    remedy = "give an API token to each client that manages the server or needs a new bucket"
    administrators = sorted(change_info["observation"]["administrators"])
    if others := [name for name in administrators if name != admin_user]:
        yield finding("users-limited", "warning", f"{effect} (affects {name_list(others, NAMES_SHOWN)})", remedy)
    elif administrators:
        yield release_note("users-limited", effect, remedy)

    if left_out := [name for name, privileges in sorted(change_info["grants"].items()) if not privileges]:
        message = f"Users without grants are not converted: {name_list(left_out, NAMES_SHOWN)}"
        yield finding("users-limited", "warning", message, "if one is still needed, give it a grant first")


def reserved_tag_findings(uses: Facts) -> Iterator[Finding]:
    """Yield the findings for the measurements whose tag keys 2.x refuses."""
    effect = "2.x drops every batch that has a point with a reserved tag key"
    if uses["written"]:
        message = f"{effect}, and clients still write these: {name_list(uses['written'], NAMES_SHOWN)}"
        remedy = (
            "rename the tag in those clients, and set fleet_clients_period=60 a minute later; or add clients-behavior to"
            " fleet_accept"
        )
        yield finding("clients-behavior", "blocker", message, remedy, subjects=uses["written"])
    if uses["stored"]:
        message = f"{effect}. These are stored, but have no recent points: {name_list(uses['stored'], NAMES_SHOWN)}"
        remedy = "rename the tag in any client that writes them rarely, or with old timestamps"
        yield finding("clients-behavior", "warning", message, remedy)
    if uses["errors"]:
        question = "whether clients write a tag named _field or _measurement, which 2.x refuses"
        remedy = "look for them with SHOW TAG KEYS, then add clients-unchecked to fleet_accept"
        yield unknown("clients-unchecked", question, name_list(uses["errors"], 3), remedy, subjects=[])


def _blocker(finding_id: str, message: str, remedy: str, subjects: Sequence[str]) -> Finding:
    """Return a blocker whose remedy ends with how to accept it."""
    return finding(
        finding_id, "blocker", message, f"{remedy}; then add {finding_id} to fleet_accept", subjects=subjects
    )


def password_findings(change_info: ChangeInfo, target: str, admin_user: str, gets_users: bool) -> Iterator[Finding]:
    """Yield a blocker for the passwords that may be too short for the target, and a note on the primary user's.

    gets_users: the remedy of another finding creates users.
    """
    # Only a login shows that the role has the administrator's password.
    requires_login = change_info["observation"]["anonymous"][QUERY] == REFUSED
    users = []
    if gets_users:
        users.append("those that you create for clients without credentials")
    for name, privileges in sorted(change_info["grants"].items()):
        is_password_known = requires_login and name == admin_user
        if privileges and not is_password_known:
            users.append(name)
    if users and LOGIN_CHECKS_LENGTH.applies_to(release(target)):
        yield _blocker(
            "passwords-short",
            f"Could not check whether these users' passwords have the 8 characters that {target} requires, because only"
            f" their hashes are stored: {name_list(users, NAMES_SHOWN)}",
            "count the characters of the password in each user's client. To confirm that it is the stored one, enter it at"
            " influx -username NAME -password '' -execute 'SHOW DATABASES'. Lengthen a short one with SET PASSWORD"
            " and in the client",
            subjects=users,
        )

    if change_info["grants"].get(admin_user):
        message = (
            f"In 2.x, {admin_user} has one password as the primary user, and keeps that of 1.x for /query and /write"
        )
        remedy = "change both together: influx user password, influx v1 auth set-password"
        yield finding("password-twice", "info", message, remedy)


def setting_findings(change_info: ChangeInfo) -> Iterator[Finding]:
    """Yield the findings for every customized setting that is not carried, and for the access that follows."""
    observation = change_info["observation"]
    settings, defaults = observation["settings"], observation["defaults"]

    databases = [f'database "{name}", which has no retention policy' for name in change_info["without_policy"]]
    dropped_settings = dropped(settings, defaults)
    if lacking := dropped_settings + databases:
        remedy = "enforce such limits and logs in a proxy, if you need them"
        yield _blocker(
            "settings-dropped",
            f"2.x has no counterpart of: {', '.join(lacking)}",
            remedy,
            subjects=[*dropped_settings, *change_info["without_policy"]],
        )

    if observation["anonymous"][PING] == REFUSED:
        message = f"2.x allows without credentials: {PING}, GET /health"
        yield _blocker("access-anonymous", message, "restrict them in a proxy", subjects=[PING])

    if unused_names := unused(settings, defaults):
        carried = translate(settings, defaults)
        texts = []
        for name in unused_names:
            substitute = DISABLED_INSTEAD.get(name)
            if substitute in carried:
                texts.append(f"{name} (instead: {substitute} = true, also for clients with a login)")
            else:
                texts.append(name)
        yield finding("settings-unused", "warning", f"These settings have no effect in 2.x: {', '.join(texts)}", "")


def access_findings(observation: Facts, usage: Usage) -> Iterator[Finding]:
    """Yield the configured ways into 1.x that 2.x lacks. They block only if their clients could not have been seen."""
    is_usage_incomplete = not usage or bool(usage["gaps"])
    if observation["anonymous"][QUERY] == ALLOWED:
        message = "Authentication is off, so passwords and grants are untested, and 2.x requires both"
        remedy = (
            "create users with grants and passwords of at least 8 characters in 1.x, and give each client its login"
        )
        yield _access_finding("anonymous-clients", is_usage_incomplete, message, remedy, subjects=[])

    inputs = _inputs(observation["settings"])
    http_features = _unsupported_http_features(observation["settings"])
    if not inputs and not http_features:
        return
    if http_features:  # only the request log shows their clients
        may_miss_clients = is_usage_incomplete
    else:  # the server's counters suffice for the inputs
        may_miss_clients = is_usage_incomplete and not usage.get("sources")
    unsupported = name_list([*inputs.values(), *http_features.values()], NAMES_SHOWN)
    message = f"2.x accepts only HTTP over TCP, with a password or a token: {unsupported}"
    remedy = "move any clients of these to Telegraf or the HTTP API"
    yield _access_finding("inputs-unsupported", may_miss_clients, message, remedy, subjects=[*inputs, *http_features])


def _inputs(settings: Facts) -> dict[str, str]:
    """Describe the inputs of 1.x, such as Graphite and UDP, with their addresses, by subject."""
    inputs = {}
    for name, address in sorted(settings.items()):
        if INPUT_ADDRESS.match(name):
            section, _space, _key = name.partition(" ")
            inputs[f"{section}|{address}"] = f"{section} on {address}"
    return inputs


def _unsupported_http_features(settings: Facts) -> dict[str, str]:
    features = {}
    if settings.get("[http] unix-socket-enabled") == "true":
        path = settings["[http] bind-socket"]
        features[f"socket|{path}"] = f"the socket {path}"
    if settings.get("[http] shared-secret"):
        features["jwt"] = "JWT logins ([http] shared-secret)"
    return features


def _access_finding(
    finding_id: str, may_miss_clients: bool, message: str, remedy: str, subjects: Sequence[str]
) -> Finding:
    if may_miss_clients:
        return _blocker(finding_id, f"{message}. Not all clients could be seen", remedy, subjects=["unseen", *subjects])
    return finding(finding_id, "warning", message, remedy)


def rollback_findings(requires_login: bool, changes: dict[str, str]) -> Iterator[Finding]:
    """Yield a blocker for what the configuration of 1.x would undo.

    requires_login is the setting of 1.x. changes: by subject, the settings made for 2.x, or else the edited files.
    """
    if not requires_login:
        message = "1.x has authentication off, so requests without credentials gain access again"
        remedy = "set auth-enabled = true in the configuration of 1.x first, or add access-anonymous to fleet_accept"
        yield finding("access-anonymous", "blocker", message, remedy, subjects=["auth-enabled"])
    if changes:
        listed = "; ".join(changes.values())
        message = f"1.x starts with its own configuration, which lacks what was set for 2.x: {listed}"
        remedy = "make the same settings in the configuration of 1.x, then add config-since to fleet_accept"
        yield finding("config-since", "blocker", message, remedy, subjects=list(changes))
