# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""InfluxDB 2, whose bolt file has its metastore, its logins and most of its senders."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import os
import re

from ansible.module_utils.common.text.converters import to_bytes, to_native

from ... import _annotations as t  # noqa: F401
from ..._couchdb.backup.trial_server import can_isolate
from ..._errors import FleetError, name_list
from ..._host.paths import list_dir
from ..._influxdb.api.metadata import version_tuple
from ..._influxdb.v2 import settings, store
from ..._node_state import APPLIED
from ..._swap.hooks import Hooks  # noqa: F401
from ..._version_rules.influxdb import RECOVERY_COMMAND
from .. import logins
from ..logins import OwnLogin  # noqa: F401
from ..records import Forecast, Login, ServerState  # noqa: F401
from ..server_files import ServerFiles  # noqa: F401
from ..variables import VariablePlace  # noqa: F401
from .influxdb import hold, senders, temporary_server
from .influxdb.product import TRUE, InfluxDB, check_interval, hooks_of_2x, policy_of, require_accepted
from .influxdb.senders import Sender  # noqa: F401
from .product import Hold  # noqa: F401

SYSTEM_BUCKETS = ("_monitoring", "_tasks")
NO_TASKS = "no-tasks"
WITHOUT_HTTP = re.compile("sql|mqtt|kafka|socket|bigtable|iox")
"""Finds the Flux packages whose connections no HTTP proxy gets."""


class InfluxDB2(InfluxDB):
    server_class = temporary_server.Server2

    def metadata_file(self):
        # type: () -> str
        return self.data["bolt"]

    def read_metastore(self, path):
        # type: (str) -> dict[str, t.Any]
        return store.Store(path, only=[store.METASTORE]).metastore()

    def protected_content(self, path):
        # type: (str) -> t.Any
        return _secrets(path)

    def stop_hooks(self):
        # type: () -> Hooks
        return hooks_of_2x(self.data)

    def require_own_data(self, send):
        # type: (t.Callable[..., t.Any]) -> None
        setup = send("GET", "/api/v2/setup")
        if setup.status == 200 and json.loads(setup.text).get("allowed") and list_dir(self.data["data"]):
            problem = "The server is empty, and lets anyone set it up"
            raise FleetError(problem, remedy="correct its bolt-path and engine-path", reason="settings")

    def end_changes(self, record):
        # type: (dict[str, t.Any]) -> list[dict[str, t.Any]]
        """After a conversion, the data of 1.x is still there, for cleanup to remove and for status to watch."""
        conversions = [change for change in record["changes"] if "moved" in change and change["phase"] == APPLIED]
        return [dict(change, adopted=self.manifest["version"]) for change in conversions]

    def read_state(self, files):
        # type: (ServerFiles) -> ServerState
        state = {"product": "influxdb2", "policies": [], "logins": {}}  # type: ServerState
        state.update({"checks_logins": True, "requires_login": True})
        state["check_interval"] = check_interval(_setting(files, "storage-retention-check-interval"))
        path = files.located(files.data["bolt"])
        if not os.path.isfile(path):
            return state
        groups = [store.METASTORE, store.BUCKETS, store.ORGANIZATIONS, store.USERS, store.PASSWORDS]
        stored = store.Store(path, only=groups + [store.TOKENS, store.V1_USERS, store.V1_PASSWORDS])
        if stored.records(store.ORGANIZATIONS):
            for bucket_id, policy in sorted(stored.policies().items()):
                bucket = stored.record(store.BUCKETS, bucket_id)
                if bucket and bucket["name"] not in SYSTEM_BUCKETS:
                    state["policies"].append(policy_of(files, bucket["name"], bucket_id, policy))
        state["logins"] = _logins(stored)
        return state

    def own_login(self, credentials):
        # type: (dict[str, t.Any]) -> OwnLogin
        token = credentials.get("token")
        if not token:
            return logins.OwnLogin("", "", {})
        return logins.OwnLogin(logins.digest(store.hashed(token)), "", {"Authorization": "Token " + to_native(token)})

    def can_lengthen(self):
        # type: () -> bool
        return RECOVERY_COMMAND.applies_to(version_tuple(self.manifest["version"]))

    def lengthen(self, forecast, send, headers):
        # type: (Forecast, t.Callable[..., t.Any], dict[str, str]) -> None
        path = "/api/v2/buckets/" + forecast["policy"]["database"]
        body = to_bytes(json.dumps({"retentionRules": [{"type": "expire", "everySeconds": forecast["duration"]}]}))
        require_accepted(send("PATCH", path, body=body, headers=headers), "duration of " + forecast["policy"]["name"])

    def hold(self, files, place):
        # type: (ServerFiles, t.Optional[VariablePlace]) -> Hold
        return _Hold(files, place)


def _config(files):
    # type: (ServerFiles) -> str
    environment = settings.complete(files.variables, files.arguments, os.sep)
    return files.first_existing(settings.config_files(environment) + files.listed(settings.CONFIG_NAMES))


def _setting(files, key):
    # type: (ServerFiles, str) -> str
    """Return a setting, or "" if the default applies."""
    environment = settings.complete(files.variables, files.arguments, os.sep)
    config = _config(files)
    return environment.get(settings.variable(key)) or settings.configured(files.located(config), config).get(key, "")


def _logins(stored):
    # type: (store.Store) -> dict[str, Login]
    """Return the passwords, tokens and v1 authorizations that the server accepts."""
    users = temporary_server.active_users(stored)
    found = {}  # type: dict[str, Login]
    for key, user in users.items():
        password_hash = stored.root.get(store.PASSWORDS, {}).get(to_bytes(key))
        if password_hash:
            logins.add(found, logins.label("user", user["name"]), logins.digest(password_hash))

    for key, token in stored.each(store.TOKENS):
        if token.get("status") == "inactive" or token.get("userID") not in users:
            continue
        rights = []
        if store.allows(token, "read", "authorizations"):
            rights.append(logins.ADMINISTRATOR)
        name = store.name_of("token", key, {"name": token.get("description")})
        found[logins.digest(store.token_hash(token))] = {"name": name, "secret": "", "rights": rights}

    for key, authorization in stored.each(store.V1_USERS):
        if authorization.get("status") != "inactive":
            password_hash = stored.root.get(store.V1_PASSWORDS, {}).get(to_bytes(key), b"")
            logins.add(found, logins.label("v1 authorization", authorization["token"]), logins.digest(password_hash))
    return found


def _secrets(path):
    # type: (str) -> list[t.Any]
    """Return digests of the tokens, passwords and secrets in a bolt file."""
    stored = store.Store(path)
    tokens = {key: store.digest(record) for key, record in stored.each(store.TOKENS)}
    return [tokens, sorted(stored.opaque_items())]


class _Hold(hold.InfluxDBHold):
    reporting_variable = settings.variable(hold.NO_REPORTING)

    def __init__(self, files, place):
        # type: (ServerFiles, t.Optional[VariablePlace]) -> None
        super(_Hold, self).__init__(files, place)
        self.switches[settings.variable(NO_TASKS)] = "true"
        self.config = _config(files)
        self.is_reporting = _setting(files, hold.NO_REPORTING).lower() not in TRUE
        self.is_switched_off = _setting(files, NO_TASKS).lower() in TRUE
        flags = settings.complete({}, files.arguments, os.sep)
        self.can_switch = settings.variable(NO_TASKS) not in flags
        self.can_set_reporting = self.reporting_variable not in flags
        self._bolt = files.located(files.data["bolt"])
        if os.path.isfile(self._bolt):
            self.senders = senders.in_bolt(self._bolt)
            if "sqlite" in files.data:
                self.senders += senders.replications(files.located(files.data["sqlite"]))

    def obeys_switch(self, sender):
        # type: (Sender) -> bool
        return sender.kind == senders.TASK and sender.unfinished_imports is None

    def require_possible(self):
        # type: () -> None
        super(_Hold, self).require_possible()
        due = self.to_disarm()
        if not due:
            return
        has_recovery = RECOVERY_COMMAND.applies_to(version_tuple(self.files.manifest["version"]))
        if not has_recovery or not temporary_server.token_owner(store.Store(self._bolt)):
            problem = "Holding the {0} takes influxd recovery, which needs InfluxDB 2.1 and an active user"
            subjects = name_list([sender.name for sender in due])
            raise FleetError(problem.format(subjects), remedy="restore without a drill, on a host behind a firewall")
        for sender in due:
            if WITHOUT_HTTP.search(" ".join(sender.unfinished_imports or ())) and not can_isolate():
                problem = "The backup has caught a run of the {0}, and this host cannot create a network to confine it"
                raise FleetError(problem.format(sender.name), remedy="choose another backup or another host")

    def disarm(self, due, workspace):
        # type: (list[Sender], str) -> None
        data = self.files.data
        has_replications = any(sender.kind == senders.REPLICATION for sender in due)
        server = temporary_server.Server2(self.files, data["bolt"], workspace)
        with server:
            bolt = server.take(data["bolt"])
            sqlite = server.take_sqlite(data["sqlite"]) if has_replications else ""
            with server.serving() as send:
                for sender in due:
                    path, change = _change_of(sender)
                    response = send("PATCH", path, body=to_bytes(json.dumps(change)), headers=server.headers)
                    require_accepted(response, sender.name)
            found = senders.in_bolt(bolt) + senders.replications(sqlite)
            hold.require_disarmed(due, found, has_same_logins=_secrets(data["bolt"]) == _secrets(bolt))
            server.put_back()


def _change_of(sender):
    # type: (Sender) -> tuple[str, dict[str, t.Any]]
    """Return the path and the body of the request that disarms a sender."""
    stored = sender.stored
    if sender.kind == senders.REPLICATION:
        return "/api/v2/remotes/" + stored["id"], {"remoteURL": senders.HELD_SCHEME + stored["remote_url"]}
    if sender.kind == senders.SCRAPER:  # the server replaces the whole record
        return "/api/v2/scrapers/" + stored["id"], dict(stored, url=senders.HELD_SCHEME + stored.get("url", ""))
    description = senders.HELD_DESCRIPTION + stored.get("description", "")
    return "/api/v2/tasks/" + stored["id"], {"status": "inactive", "description": description}
