# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the retention and the logins of InfluxDB 1.x or 2.x from its files. outlook.py describes the result."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re

from ansible.module_utils.common.text.converters import to_bytes

from ..._host import procfs
from ..._host.paths import os_path, path_text
from ..._influxdb.api.metadata import INTERNAL
from ..._influxdb.api.timestamps import BILLION
from ..._influxdb.conversion.last_writer import TRAILING_COMMENT
from ..._influxdb.formats import meta_file
from ..._influxdb.server.settings import tables
from ..._influxdb.server.units import nanoseconds
from ..._influxdb.v2 import settings, store
from ..._runtime.container import DEFAULT_CONFIG
from .logins import ADMINISTRATOR, digest

try:
    from typing import Any, Dict, List, Optional  # noqa: F401 (read by type comments)

    from .server_files import ServerFiles  # noqa: F401
except ImportError:  # Python 2.7 on the node has no typing
    pass

DEFAULT_INTERVAL = 1800.0
NEVER = 10 * 365 * 86400
"""2.x cannot disable retention. Operators, and our conversion, give it a check interval of decades instead."""
INTERVAL_OF_2X = "storage-retention-check-interval"
SYSTEM_BUCKETS = ("_monitoring", "_tasks")
ACCESS_VARIABLES = ("INFLUXDB_HTTP_AUTH_ENABLED", "INFLUXDB_HTTP_BIND_ADDRESS")
TRUE = ("1", "t", "true")
GRANTED = {"READ": ["READ"], "WRITE": ["WRITE"], "ALL PRIVILEGES": ["READ", "WRITE"]}


def metadata_file(data):
    # type: (Dict[str, str]) -> str
    """Return the file with the durations and the logins, given the parts of a server's data."""
    return data.get("bolt") or os.path.join(data["meta"], "meta.db")


def read(files):
    # type: (ServerFiles) -> Dict[str, Any]
    """Return the server's state. Missing metadata counts as empty. Raises FleetError if it is damaged."""
    path = files.located(metadata_file(files.data))
    has_metadata = os.path.isfile(path)
    state = {"policies": [], "logins": {}, "recovery": {}}  # type: Dict[str, Any]
    if "bolt" in files.data:
        state.update(product="influxdb2", checks_logins=True, requires_login=True)
        state["check_interval"] = _interval(setting_of_2x(files, INTERVAL_OF_2X))
        if has_metadata:
            state.update(_metadata_of_2x(files, path))
        return state
    if has_metadata:
        state.update(_metadata_of_1x(files, path))
    _add_settings_of_1x(state, files)
    return state


def _policy(files, database, stored):
    # type: (ServerFiles, str, Dict[str, Any]) -> Dict[str, Any]
    shards = []
    for group in stored["shard_groups"]:
        if group["deleted_ns"] is not None:
            continue
        for shard_id in group["shards"]:
            directory = os.path.join(files.data["data"], os_path(database), os_path(stored["name"]), str(shard_id))
            if os.path.isdir(files.located(directory)):  # a precreated shard has none
                shards.append(
                    {"id": shard_id, "start": group["start_ns"] // BILLION, "end": group["end_ns"] // BILLION}
                )
    duration = stored["duration_ns"] // BILLION
    return {"database": database, "policy": stored["name"], "duration": duration, "shards": shards}


def _interval(text):
    # type: (str) -> Optional[float]
    """Return the seconds between retention checks, or None if there never is one."""
    length = nanoseconds(text)
    if not length:
        return DEFAULT_INTERVAL
    seconds = length / BILLION
    return seconds if seconds < NEVER else None


# 1.x


def _metadata_of_1x(files, path):
    # type: (ServerFiles, str) -> Dict[str, Any]
    metastore = meta_file.load(path)
    policies = []
    for database in metastore["databases"]:
        if database["name"] == INTERNAL:
            continue
        for stored in database["retention_policies"]:
            name = "{0}/{1}".format(database["name"], stored["name"])
            policies.append(dict(_policy(files, database["name"], stored), name=name))

    logins = {}
    digests = meta_file.password_digests(path)
    for user in metastore["users"]:
        name = 'user "{0}"'.format(user["name"])
        logins[name] = {"name": name, "secret": digests[user["name"]], "rights": _rights_of_user(user)}
    return {"policies": policies, "logins": logins}


def _add_settings_of_1x(state, files):
    # type: (Dict[str, Any], ServerFiles) -> None
    config = config_of_1x(files)
    configured = Settings1x(files.text(config), files.variables)
    shared_secret = configured.get("http", "shared-secret")
    if shared_secret and state["logins"]:
        name = "[http] shared-secret"
        state["logins"][name] = {"name": name, "secret": digest(shared_secret), "rights": []}
    interval = None
    if configured.get("retention", "enabled", "true").lower() in TRUE:
        interval = _interval(configured.get("retention", "check-interval"))
    has_variables = any(map(files.variables.get, ACCESS_VARIABLES))
    needs_variables = files.is_container or has_variables or config == os.devnull
    state["recovery"] = {"needs_variables": needs_variables, "file": path_text(config)}
    requires_login = configured.get("http", "auth-enabled").lower() in TRUE
    state.update(
        product="influxdb", check_interval=interval, checks_logins=requires_login, requires_login=requires_login
    )


def _rights_of_user(user):
    # type: (Dict[str, Any]) -> List[str]
    if user["admin"]:
        return [ADMINISTRATOR]
    rights = []
    for database, privilege in sorted(user["grants"].items()):
        rights += ["{0} on {1}".format(action, database) for action in GRANTED.get(privilege, ())]
    return rights


def _own_files(files, extensions):
    # type: (ServerFiles, Any) -> List[str]
    """Return the configuration files that the backup has found with the running server."""
    paths = [os_path(path) for path in files.manifest["configuration"]]
    return [path for path in paths if path.endswith(extensions) and "/systemd/" not in path]


def _first_existing(files, paths):
    # type: (ServerFiles, List[str]) -> str
    for path in paths:
        if os.path.isabs(path) and os.path.isfile(files.located(path)):
            return path
    return os.devnull


def config_of_1x(files):
    # type: (ServerFiles) -> str
    arguments = files.arguments + files.variables.get("INFLUXD_OPTS", "").split()
    named = [procfs.flag_value(arguments, "config"), files.variables.get("INFLUXDB_CONFIG_PATH", "")]
    candidates = [files.layout.host_path(path) for path in named]
    candidates += _own_files(files, (".conf", ".toml"))
    return _first_existing(files, candidates + [files.layout.host_path(DEFAULT_CONFIG)])


def variable_of_1x(section, key):
    # type: (str, str) -> str
    """Return the variable that overrides a setting. The section of the top level is ""."""
    words = [word for word in ("INFLUXDB", section, key) if word]
    return "_".join(words).upper().replace("-", "_")


class Settings1x(object):
    """The settings of a configuration's text, which variables override."""

    def __init__(self, text, variables):
        # type: (str, Dict[str, str]) -> None
        self._sections = dict(tables(TRAILING_COMMENT.sub("", text)))
        self._variables = variables

    def get(self, section, key, default=""):
        # type: (str, str, str) -> str
        variable = variable_of_1x(section, key)
        if self._variables.get(variable):
            return self._variables[variable]
        in_section = self._sections.get(section, {}).get(key)
        dotted = self._sections[""].get(section + "." + key)
        value = in_section or dotted or default
        return re.sub(r"^'(.*)'$", r"\1", value)


# 2.x


def _metadata_of_2x(files, path):
    # type: (ServerFiles, str) -> Dict[str, Any]
    groups = [store.METASTORE, store.BUCKETS, store.ORGANIZATIONS, store.USERS, store.PASSWORDS]
    stored = store.Store(path, only=groups + [store.TOKENS, store.V1_USERS, store.V1_PASSWORDS])
    organizations = stored.records(store.ORGANIZATIONS)
    policies = []
    if organizations:
        for bucket_id, policy in sorted(stored.policies().items()):
            bucket = stored.record(store.BUCKETS, bucket_id)
            if bucket and bucket["name"] not in SYSTEM_BUCKETS:
                policies.append(dict(_policy(files, bucket_id, policy), name=bucket["name"]))
    return {"policies": policies, "logins": _logins_of_2x(stored), "recovery": token_owner(stored)}


def config_of_2x(files):
    # type: (ServerFiles) -> str
    environment = settings.complete(files.variables, files.arguments, os.sep)
    candidates = settings.config_files(environment) + _own_files(files, settings.CONFIG_NAMES)
    return _first_existing(files, candidates)


def setting_of_2x(files, key):
    # type: (ServerFiles, str) -> str
    """Return a setting of one word or number, or "" if the default applies."""
    environment = settings.complete(files.variables, files.arguments, os.sep)
    return settings.configured_value(key, environment, files.text(config_of_2x(files)))


def _active_users(stored):
    # type: (store.Store) -> Dict[str, Dict[str, Any]]
    return {key: user for key, user in stored.each(store.USERS) if user.get("status") != "inactive"}


def _logins_of_2x(stored):
    # type: (store.Store) -> Dict[str, Dict[str, Any]]
    """Return the passwords, tokens and v1 authorizations that the server accepts."""
    users = _active_users(stored)
    logins = {}
    for key, user in users.items():
        password_hash = stored.root.get(store.PASSWORDS, {}).get(to_bytes(key))
        if password_hash:
            name = 'user "{0}"'.format(user["name"])
            logins[name] = {"name": name, "secret": digest(password_hash), "rights": []}

    for key, token in stored.each(store.TOKENS):
        if token.get("status") == "inactive" or token.get("userID") not in users:
            continue
        rights = []
        if store.allows(token, "read", "authorizations"):
            rights.append(ADMINISTRATOR)
        name = store.name_of("token", key, {"name": token.get("description")})
        logins[digest(store.token_hash(token))] = {"name": name, "secret": "", "rights": rights}

    for key, authorization in stored.each(store.V1_USERS):
        if authorization.get("status") != "inactive":
            name = 'v1 authorization "{0}"'.format(authorization["token"])
            password_hash = stored.root.get(store.V1_PASSWORDS, {}).get(to_bytes(key), b"")
            logins[name] = {"name": name, "secret": digest(password_hash), "rights": []}
    return logins


def token_owner(stored):
    # type: (store.Store) -> Dict[str, str]
    """Return the names of a user and an organization for a new operator token, or {}.

    The oldest token is usually the setup's. A token reaches buckets by InfluxQL only in its own organization.
    """
    users = _active_users(stored)
    organizations = stored.records(store.ORGANIZATIONS)
    if not users or not organizations:
        return {}
    owners = [(token.get("userID", ""), token.get("orgID", "")) for _key, token in stored.each(store.TOKENS)]
    existing = [
        (user, organization) for user, organization in owners if user in users and organization in organizations
    ]
    user, organization = existing[0] if existing else (min(users), min(organizations))
    return {"user": users[user]["name"], "organization": organizations[organization]["name"]}
