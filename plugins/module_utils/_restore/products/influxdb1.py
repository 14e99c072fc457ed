# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""InfluxDB 1.x, which 2.x may have replaced since the backup. The data of that would prevent another conversion."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ansible.module_utils.common.text.converters import to_bytes

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host import change_record, procfs
from ..._host.paths import os_path
from ..._influxdb.api.metadata import INTERNAL, version_tuple
from ..._influxdb.api.query import FORM, encode_form, parse_series, quote
from ..._influxdb.formats import meta_file
from ..._influxdb.server import settings
from ..._influxdb.storage.compaction_guard import CompactionGuard
from ..._influxdb.swap.swap_hooks import StorageHooks
from ..._influxdb.v2 import settings as settings_of_2x
from ..._influxdb.v2.queues import with_queues
from ..._runtime.container import DEFAULT_CONFIG
from ..._swap.hooks import Hooks  # noqa: F401
from ..._version_rules.influxdb import SUBSCRIBER_SWITCH, V2_PREFIX
from .. import logins
from ..records import Forecast, Login, Policy, ServerState  # noqa: F401
from ..retention import statement
from ..server_files import ServerFiles  # noqa: F401
from ..variables import VariablePlace  # noqa: F401
from .influxdb import hold, senders, temporary_server
from .influxdb.product import TRUE, InfluxDB, check_interval, hooks_of_2x, policy_of, require_accepted, take_durations
from .influxdb.senders import Sender  # noqa: F401
from .influxdb2 import InfluxDB2
from .product import Hold  # noqa: F401

V2_CONFIG = "/etc/influxdb/config.toml"
V2_ENVIRONMENT = "/etc/default/influxdb2"
GUARD_NOTE = (
    "The start script's compaction of series files can corrupt a tsi1 index, so {0} now skips it"
    " (docs/influxdb_indexes.md)"
)
GRANTED = {"READ": ["READ"], "WRITE": ["WRITE"], "ALL PRIVILEGES": ["READ", "WRITE"]}


class InfluxDB1(InfluxDB):
    def metadata_file(self):
        # type: () -> str
        return os.path.join(self.data["meta"], "meta.db")

    def read_metastore(self, path):
        # type: (str) -> dict[str, t.Any]
        return meta_file.load(path)

    def protected_content(self, path):
        # type: (str) -> t.Any
        metastore = meta_file.load(path)
        take_durations(metastore)
        return [metastore["databases"], metastore["users"], meta_file.password_digests(path)]

    # After a conversion

    def _has_2x(self):
        # type: () -> bool
        return self.node.packages.installed("influxdb2").version.startswith(V2_PREFIX)

    def _parts_of_2x(self):
        # type: () -> dict[str, str]
        """Return them according to the record of the conversion, the packaged configuration file, or the default."""
        if self.is_in_container:  # which is never converted
            return {}
        for change in reversed(change_record.read(self.state_dir)["changes"]):
            if "moved" in change and change_record.has_new_copy(change["moved"]):
                return {part: os_path(path) for part, path in change["moved"]["new"].items()}
        if not self._has_2x():
            return {}
        configured = {key: os_path(value) for key, value in settings_of_2x.configured(V2_CONFIG).items()}
        default = os.path.dirname(self.data["data"])
        bolt = configured.get("bolt-path") or os.path.join(default, "influxd.bolt")
        sqlite = configured.get("sqlite-path") or os.path.join(os.path.dirname(bolt), "influxd.sqlite")
        engine = configured.get("engine-path") or os.path.join(default, "engine")
        return {
            "bolt": bolt,
            "sqlite": sqlite,
            "data": os.path.join(engine, "data"),
            "wal": os.path.join(engine, "wal"),
        }

    def superseded_data(self):
        # type: () -> list[str]
        paths = with_queues(self._parts_of_2x()).values()
        return sorted(os.path.realpath(path) for path in paths if os.path.isabs(path) and os.path.exists(path))

    def stop_hooks(self):
        # type: () -> Hooks
        return hooks_of_2x(self._parts_of_2x())

    def added_files(self):
        # type: () -> list[str]
        paths = [CompactionGuard(self.node.service.name).functions]
        if self._has_2x():
            paths += [V2_CONFIG, V2_ENVIRONMENT]
        return paths

    def read_replaced_state(self, files):
        # type: (ServerFiles) -> ServerState
        parts = self._parts_of_2x()
        if parts:
            files.data = parts
            return InfluxDB2(self.manifest, self.node, self.state_dir).read_state(files)
        try:
            return self.read_state(files)
        except FleetError:  # without authentication, damaged metadata hides nothing that lost metadata would not
            state = self._read_state(files, metadata="")
            if state["requires_login"]:
                raise
            return state

    # Its own

    def configure_service(self, note):
        # type: (t.Callable[[str], None]) -> None
        if self.is_in_container:  # which has no start script
            return
        guard = CompactionGuard(self.node.service.name)
        if guard.is_loaded_by(guard.loader):  # as at the backup
            guard.install()
            return
        storage = {
            "data_dir": self.manifest["data"]["data"],
            "wal_dir": self.manifest["data"]["wal"],
            "from_version": self.manifest["version"],
            "to_version": self.manifest["version"],
            "index_version": "inmem",  # so only the shards decide
            "compaction_guard": self.manifest["server"].get("compaction_guard", True),
        }
        hooks = StorageHooks(storage, guard, "", self.node.run_command)
        hooks.configure_service(lambda _fragment: note(GUARD_NOTE.format(guard.functions)))

    def read_state(self, files):
        # type: (ServerFiles) -> ServerState
        return self._read_state(files, files.located(self.metadata_file()))

    def _read_state(self, files, metadata):
        # type: (ServerFiles, str) -> ServerState
        configured = settings.Configured(files.located(_config(files)), files.variables)
        policies = []  # type: list[Policy]
        found = {}  # type: dict[str, Login]
        if os.path.isfile(metadata):
            metastore = meta_file.load(metadata)
            policies = list(_policies(files, metastore))
            digests = meta_file.password_digests(metadata)
            for user in metastore["users"]:
                logins.add(found, logins.label(self.login_kind, user["name"]), digests[user["name"]], _rights(user))
        if found and configured.get("http", "shared-secret"):
            logins.add(found, "[http] shared-secret", logins.digest(configured.get("http", "shared-secret")))

        interval = None
        if configured.get("retention", "enabled", "true").lower() in TRUE:
            interval = check_interval(configured.get("retention", "check-interval"))
        requires_login = configured.get("http", "auth-enabled").lower() in TRUE
        return {
            "product": "influxdb",
            "policies": policies,
            "check_interval": interval,
            "logins": found,
            "checks_logins": requires_login,
            "requires_login": requires_login,
        }

    def lengthen(self, forecast, send, headers):
        # type: (Forecast, t.Callable[..., t.Any], dict[str, str]) -> None
        policy = forecast["policy"]
        _execute(send, statement(policy, forecast["duration"]), headers, "duration of " + policy["name"])

    def hold(self, files, place):
        # type: (ServerFiles, t.Optional[VariablePlace]) -> Hold
        return _Hold(files, place, self.metadata_file())


def _config(files):
    # type: (ServerFiles) -> str
    arguments = files.arguments + files.variables.get("INFLUXD_OPTS", "").split()
    named = [procfs.flag_value(arguments, "config"), files.variables.get("INFLUXDB_CONFIG_PATH", "")]
    candidates = [files.layout.host_path(path) for path in named] + files.listed((".conf", ".toml"))
    return files.first_existing(candidates + [files.layout.host_path(DEFAULT_CONFIG)])


def _policies(files, metastore):
    # type: (ServerFiles, dict[str, t.Any]) -> t.Iterator[Policy]
    for database in metastore["databases"]:
        if database["name"] != INTERNAL:
            for stored in database["retention_policies"]:
                yield policy_of(files, "{0}/{1}".format(database["name"], stored["name"]), database["name"], stored)


def _rights(user):
    # type: (dict[str, t.Any]) -> list[str]
    if user["admin"]:
        return [logins.ADMINISTRATOR]
    rights = []
    for database, privilege in sorted(user["grants"].items()):
        rights += ["{0} on {1}".format(action, database) for action in GRANTED.get(privilege, ())]
    return rights


class _Hold(hold.InfluxDBHold):
    reporting_variable = settings.variable("", hold.NO_REPORTING)

    def __init__(self, files, place, metadata):
        # type: (ServerFiles, t.Optional[VariablePlace], str) -> None
        super(_Hold, self).__init__(files, place)
        self._metadata = metadata
        self.switches[settings.variable("subscriber", "enabled")] = "false"
        self.switches[settings.variable("", "reporting-enabled")] = "false"  # the setting of Debian's builds
        self.config = _config(files)
        configured = settings.Configured(files.located(self.config), files.variables)
        self.is_reporting = configured.get("", hold.NO_REPORTING).lower() not in TRUE
        self.is_switched_off = configured.get("subscriber", "enabled", "true").lower() not in TRUE
        if os.path.isfile(files.located(metadata)):
            self.senders = senders.subscriptions(files.located(metadata))

    def obeys_switch(self, sender):
        # type: (Sender) -> bool
        return SUBSCRIBER_SWITCH.applies_to(version_tuple(self.files.manifest["version"]))

    def disarm(self, due, workspace):
        # type: (list[Sender], str) -> None
        path = self._metadata
        server = temporary_server.Server(self.files, path, workspace)
        with server:
            copy = server.take(path)
            with server.serving() as send:
                for subscription in due:
                    _redirect(subscription, send)
            has_same_logins = meta_file.password_digests(path) == meta_file.password_digests(copy)
            hold.require_disarmed(due, senders.subscriptions(copy), has_same_logins)
            server.put_back()


def _redirect(subscription, send):
    # type: (Sender, t.Callable[..., t.Any]) -> None
    """Create a subscription again with a destination that leads nowhere. InfluxQL cannot alter one."""
    stored = subscription.stored
    subject = u"SUBSCRIPTION {0} ON {1}.{2}".format(*[quote(stored[key]) for key in ("name", "database", "policy")])
    creation = u"CREATE {0} DESTINATIONS {1} '{2}'".format(subject, stored["mode"], senders.HELD_DESTINATION)
    for query in (u"DROP " + subject, creation):
        _execute(send, query, {}, subscription.name)


def _execute(send, query, headers, subject):
    # type: (t.Callable[..., t.Any], str, dict[str, str], str) -> None
    response = send("POST", "/query", body=encode_form({"q": query}), headers=dict(headers, **FORM))
    require_accepted(response, subject)
    list(parse_series([to_bytes(response.text)], "The change of the " + subject))  # raises the statement's error
