# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plans the rollback of a join from the data node as it is today.

The server's configuration is merged from three files: its own (saved), the one that the join installed (joined),
and the data node's file as it is now (current). What the join changed is undone. What an operator has changed since is
carried back if the server's version reads it, except for the cluster port and the directories. Any other setting that
was added or changed is dropped, and reported: as a warning if it belongs to the cluster, and as a blocker otherwise.

The users return to those from before the join. If the server requires a login, they are compared with the cluster's.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from ....module_utils._errors import FleetError, name_list
from ....module_utils._evidence import unknown
from ....module_utils._influxdb.api.metadata import INTERNAL
from ....module_utils._influxdb.server.settings import QUERY
from ....module_utils._influxdb.transfer.metadata_copy import NONE
from ....module_utils._service import rule
from ..._node.checks import finding
from ..._records import Facts, Finding
from ..._toml import MARK, parse, unwrap
from ..._versions import Release, dotted, release
from ..influxdb import keys, restored_users, units
from ..influxdb.config_rollback import UNREAD_SETTINGS_REMEDY
from ..influxdb.settings import settings
from . import service
from .join_config import masked_diff
from .join_facts import probe

KeyPath = tuple[str, ...]
"""The sections of a setting, and then its key."""

CLUSTER_SECTIONS = ("hostname", "gossip-frequency", "enterprise", "hinted-handoff", "anti-entropy", "cluster", "meta")
"""What the OSS server does not read in these has no meaning without a cluster."""

NEVER_CARRIED: tuple[KeyPath, ...] = (("bind-address",), *keys.PATHS)
"""The cluster's port and the data node's directories, which the server must not inherit."""

DATA_NODE_VERSION = f"{dotted(keys.LAST)}.0"
"""The data node's file is read as by the newest OSS version that the table of keys covers.

The cluster may have been upgraded since the join.
"""


@dataclass
class Carried:
    """The OSS server's configuration, and the later edits that it lacks."""

    text: str
    cluster_settings: list[str] = field(default_factory=list)
    unread_settings: list[str] = field(default_factory=list)  # by the server's version


@dataclass
class RollbackPlan:
    """Without a join, it is empty."""

    config: str | None = None  # None lets the node use its saved file
    config_diff: str = ""  # with secrets masked
    findings: list[Finding] = field(default_factory=list)
    announced: list[Facts] = field(default_factory=list)  # the expected changes of the service
    rollback: Facts = field(default_factory=dict)  # that option of influxdb_join, without config


def plan(
    join: Facts, texts: Mapping[str, str], environment: Mapping[str, str], users: list[Facts] | None, username: str
) -> RollbackPlan:
    """Plan the rollback from the files saved, joined and current.

    users are the cluster's, or None if they are unknown. username is the one with which the run logs in to the server.
    """
    context = join["context"]
    oss_version = context["source"]
    units.require_readable_variables(oss_version, environment)
    carried = carry(texts["saved"], texts["joined"], texts["current"], oss_version)
    carried.unread_settings += _variables_of_later_versions(environment, oss_version)

    before = service.exposure(texts["current"], environment, DATA_NODE_VERSION)
    after = service.exposure(carried.text, environment, oss_version)
    http = settings(texts["current"], environment, DATA_NODE_VERSION)["http"]
    oss_http = settings(carried.text, environment, oss_version)["http"]
    change = service.host_change(before, after)

    findings = [*change["findings"], *_setting_findings(carried, oss_version)]
    will_require_login = after["anonymous"][QUERY] == rule.REFUSED
    if will_require_login:
        findings += _user_findings(join["metadata"], users, username)
    planned = RollbackPlan(
        config_diff=masked_diff(texts["current"], carried.text, "data node", "OSS"),
        findings=findings,
        announced=change["announced"],
        rollback={
            "ready": probe(http, "", join["timeout"]),
            "rollback_ready": probe(oss_http, oss_version, join["timeout"]),
            "context": {"http": http, "oss_http": oss_http, "api": {**context["api"], "ssl": oss_http["https"]}},
        },
    )
    if carried.text != texts["saved"]:
        planned.config = carried.text
    return planned


# The configuration


def carry(saved: str, joined: str, current: str, version: str) -> Carried:
    """Undo in the current file what the join changed, unless it was edited since. version is the server's."""
    if current == joined:
        return Carried(saved)
    saved_document = _parse(saved)
    joined_values = _values(_parse(joined))
    current_document = _parse(current)
    current_values = _values(current_document)

    wanted_values = _values(saved_document)
    cluster_settings = []
    unread_settings = []
    for path in sorted({*joined_values, *current_values}):
        if joined_values.get(path) == current_values.get(path):
            continue
        oss_path = _oss_path(path, saved_document)
        is_carried = oss_path not in NEVER_CARRIED and _is_read(oss_path, release(version))
        was_removed = path not in current_values
        if is_carried and was_removed:
            wanted_values.pop(oss_path, None)
        elif is_carried:
            wanted_values[oss_path] = current_values[path]
        elif was_removed:
            continue
        elif oss_path in NEVER_CARRIED or oss_path[0] in CLUSTER_SECTIONS:
            cluster_settings.append(_label(path))
        else:
            unread_settings.append(_label(path))

    text = _edit(current_document, current_values, wanted_values, saved_document)
    return Carried(units.readable_by(version, text), cluster_settings, unread_settings)


def _parse(text: str) -> Any:
    return parse(text.removeprefix(MARK), "The configuration")


def _values(document: Any) -> dict[KeyPath, Any]:
    """Return every value of a TOML document by its path. An array of tables is one value."""
    return dict(_walk(unwrap(document), ()))


def _walk(table: Facts, sections: KeyPath) -> Iterator[tuple[KeyPath, Any]]:
    for key, value in table.items():
        path = (*sections, key)
        if isinstance(value, dict):
            yield from _walk(value, path)
        else:
            yield path, value


def _oss_path(path: KeyPath, saved_document: Facts) -> KeyPath:
    """Return where the server's file has a setting of the data node."""
    # [cluster] of InfluxDB Enterprise is the server's [coordinator], unless the server's own file has a [cluster].
    coordinator_path = ("coordinator", path[-1])
    if path[0] == "cluster" and "cluster" not in saved_document and coordinator_path in keys.BY_PLACE:
        return coordinator_path
    return path


def _is_read(path: KeyPath, version: Release) -> bool:
    """Return whether a version of the server reads a setting."""
    if path[0] in keys.LISTENERS:
        return True
    *sections, key = path
    row = keys.find((".".join(sections).lower(), key.lower()))
    return bool(row and row.read_by(version))


def _label(path: KeyPath) -> str:
    *sections, key = path
    return f"[{'.'.join(sections)}] {key}" if sections else key


def _edit(document: Any, values: dict[KeyPath, Any], wanted: dict[KeyPath, Any], saved_document: Facts) -> str:
    """Change a document from its values to the wanted ones, and return its text. Raises FleetError if that fails."""
    for path in sorted({*values, *wanted}):
        if values.get(path) == wanted.get(path):
            continue
        *sections, key = path
        table = document
        for section in sections:
            if section not in table:
                table[section] = {}
            table = table[section]
        if path in wanted:
            table[key] = wanted[path]
        else:
            del table[key]

    # An empty [cluster] must go too, because the server reads it as a second [coordinator].
    for section in list(document):
        if unwrap(document[section]) == {} and section not in saved_document:
            del document[section]

    text = str(document.as_string())
    if _values(parse(text, "The configuration")) != wanted:
        raise FleetError("The configuration cannot be converted", remedy="write each section once, as a plain table")
    return text


def _variables_of_later_versions(environment: Mapping[str, str], version: str) -> list[str]:
    """Return the service's environment variables whose settings this version does not have yet."""
    names = []
    for place, row in keys.BY_PLACE.items():
        name = keys.variable(place)
        if environment.get(name) and row.since > release(version):
            names.append(name)
    return names


def _setting_findings(carried: Carried, version: str) -> Iterator[Finding]:
    if carried.unread_settings:
        message = f"InfluxDB {version} does not read these settings: {name_list(carried.unread_settings)}"
        yield finding("config-rollback", "blocker", message, UNREAD_SETTINGS_REMEDY, subjects=carried.unread_settings)
    if carried.cluster_settings:
        names = name_list(carried.cluster_settings)
        message = f"Set since the join, and not carried back because they belong to the cluster: {names}"
        yield finding("settings-left", "warning", message, "check that the server does not need them")


# The users


def _user_findings(saved: Facts, cluster_users: list[Facts] | None, username: str) -> Iterator[Finding]:
    """Yield the findings about returning to the users in the saved metadata.

    cluster_users is None if no data node responds. username is the administrator that the rollback creates on a server
    without users.
    """
    if saved["users"]:
        yield from restored_users.missing_administrator(saved)
    elif not username:
        remedy = "set influxdb_admin_user and influxdb_admin_password to create one"
        yield from restored_users.missing_administrator(saved, remedy)

    if cluster_users is None:
        question = "whether the rollback gives back rights that were revoked since the join"
        remedy = "start a data node, or review the server's users after the rollback"
        yield unknown("users-unchecked", question, "no data node lists its users", remedy, subjects=[])
        return
    yield from restored_users.wider_access(saved, {"users": cluster_users})
    yield from _lost_user_findings(saved, cluster_users, username)


def _lost_user_findings(saved: Facts, cluster_users: list[Facts], username: str) -> Iterator[Finding]:
    """Yield the finding for the users who have access to the server's databases, but will not exist on the server."""
    server_users = {user["name"] for user in saved["users"]}
    if not server_users:
        server_users = {username}
    databases = {database["name"] for database in saved["databases"]} - {INTERNAL}
    grantees = []
    administrators = []
    for user in cluster_users:
        if user["name"] in server_users:
            continue
        if any(user["grants"].get(database, NONE) != NONE for database in databases):
            grantees.append(user["name"])
        elif user["admin"]:
            administrators.append(user["name"])

    names = name_list(grantees + administrators)
    message = f"These users exist only in the cluster, and cannot log in to the server: {names}"
    if grantees:
        remedy = "add users-since-join to fleet_accept, and create them on the server after the rollback"
        yield finding("users-since-join", "blocker", message, remedy, subjects=grantees)
    elif administrators:  # a cluster has its own, who need not be clients of the server
        yield finding("users-since-join", "warning", message, "create them on the server after the rollback")
