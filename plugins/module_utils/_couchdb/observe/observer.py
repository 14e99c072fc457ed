# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Observe a node of CouchDB or Cloudant Local for node_service. Its option config is the configuration directory."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re

from ..._errors import FleetError
from ..._evidence import not_checked
from ..._host import procfs, restart
from ..._host.account import has_access
from ..._host.store import native
from ..._packages import staging
from ..._runtime.current import runtime
from ..._service import listeners, rule
from ..._service.observer import Observer, conceal, digest
from ..api.client import LOCAL_ALIAS, connect_locally
from ..config import config, defaults, erlang, ini, live_file, ports
from ..config.own_settings import FORMATS, FORMATS_TEXT, READS_BOTH, release
from . import jobs, logins, search
from .clients import CouchdbReader
from .job_logins import JobLogins
from .reads import CouchdbReads

try:
    from typing import Any, Callable, Dict, List, Optional, Set, Tuple  # noqa: F401 (read by type comments)

    Settings = Dict[Tuple[str, str], str]
    Version = Tuple[int, ...]
    Found = Dict[str, Any]
except ImportError:  # Python 2.7 on the node has no typing
    pass

PUBLIC, FOR_ADMINISTRATORS = ("/", "/_up"), ("/_all_dbs", "/_active_tasks")
"""The requests made without credentials. Access to each database is compared through its _security."""
DELETED = "(deleted)"
NO_SETTINGS = ("admins", "features", "vendor")
_LISTENING = r"\] (bind_address|port|additional_port|enable|httpsd)$|^(vm\.args|environment) "
_ADMITTING = r"\] (require_valid_user\w*|admin_only_all_dbs|authentication_handlers)$"
CAUSES = {"anonymous": _ADMITTING, "listeners": _LISTENING, "tls": _LISTENING}
"""The settings whose change explains a difference of another kind."""


def label(name):
    # type: (Tuple[str, str]) -> str
    return "[{0}] {1}".format(*name)


class CloudantObserver(Observer):
    """Cloudant Local 1.0 has no configuration API, and an installation writes new ini files. The former settings must be in them."""

    helpers = ("epmd",)
    variables = "ERL_|COUCHDB_"

    def __init__(self, params, baseline):
        # type: (Found, Found) -> None
        super(CloudantObserver, self).__init__(params, baseline)
        self.etc = params["config"]
        address = dict(params, host=self.probe.host, port=self.probe.port, ssl=params["url"].startswith("https:"))
        self._address = address
        self.client, self._stranger = connect_locally(address), connect_locally(dict(address, username=None))

    def config_files(self):
        # type: () -> List[str]
        return []

    def parts(self):
        # type: () -> List[Callable[[], Found]]
        return [self._configuration, self._anonymous, self._jobs]

    def tls_ports(self, observation):
        # type: (Found) -> List[int]
        """The plain port does not answer a handshake until the timeout."""
        port = observation.get("settings", {}).get("[ssl] port", "6984")
        if not port.isdigit():
            return []
        return [int(port)]

    def answer_source(self, observation):
        # type: (Found) -> Any
        return CouchdbReads(self.client)

    def is_in_service(self):
        # type: () -> bool
        return self.client.up()["status"] not in ("maintenance_mode", "nolb")

    def _configuration(self):
        # type: () -> Found
        found = ini.effective(
            [live_file.read(path) for path in config.ini_files(self.etc, ("local",))], self.client.api()
        )
        if not found:
            raise FleetError("No settings were found in the ini files of {0}".format(self.etc))
        settings = {
            name: value for name, value in _labelled(found).items() if name in self.baseline.get("settings", [name])
        }
        return {"settings": settings, "administrators": _administrators(found)}

    def _anonymous(self):
        # type: () -> Found
        return {"anonymous": {"GET " + path: self._access(path) for path in PUBLIC + FOR_ADMINISTRATORS}}

    def _access(self, path):
        # type: (str) -> str
        """In maintenance mode, a request that passes the authorization can still fail."""
        try:
            self._stranger.request("GET", path + "?limit=1")
        except FleetError as error:
            if "http_status" not in error.facts:
                raise
            if error.facts["http_status"] in (401, 403):
                return rule.REFUSED
            if error.facts["http_status"] >= 500 and self.client.up()["status"] != "maintenance_mode":
                raise  # it shows neither that strangers are admitted nor that they are refused
        return rule.ALLOWED

    def _jobs(self):
        # type: () -> Found
        return self._in_service(lambda: jobs.observe(self.client))

    def _in_service(self, observe):
        # type: (Callable[[], Found]) -> Found
        """A node in maintenance mode may be unable to read databases, so these kinds wait for the comparison in service."""
        if self.client.up()["status"] == "maintenance_mode":
            return {"deferred": True}
        return native(observe())

    def is_edit(self, difference, after):
        # type: (rule.Difference, Found) -> bool
        if difference.kind != "jobs":
            return False
        if difference.before is None:
            return True
        earlier = self.baseline["job_documents"].get(difference.name)
        current = after["job_documents"].get(difference.name)
        if earlier is not None and current is None:
            return jobs.was_deleted(self.client, difference.name)
        return bool(earlier != current)


class CouchdbObserver(CloudantObserver):
    """Besides the kinds, an observation has the version, and as evidence the digests of the configured values and the unsaved keys."""

    def __init__(self, params, baseline):
        # type: (Found, Found) -> None
        super(CouchdbObserver, self).__init__(params, baseline)
        self._live = {}  # type: Settings
        self._job_logins = None  # type: Optional[JobLogins]

    def parts(self):
        # type: () -> List[Callable[[], Found]]
        return super(CouchdbObserver, self).parts() + [self._logins, self._features]

    def client_reader(self, observation):
        # type: (Found) -> Any
        return CouchdbReader(self.processes[0], self.client, self._live, self.params["username"])

    def _jobs(self):
        # type: () -> Found
        if not (self.baseline and self.processes):
            return super(CouchdbObserver, self)._jobs()
        # It lasts for all observations of a comparison, so that a wrong password is sent only once.
        if not self._job_logins:
            sockets = listeners.sockets_of(self.processes[0]["pid"])
            self._job_logins = JobLogins(self._address, sockets, _administrators(self._live))
        is_outdated = self._job_logins.is_outdated
        return self._in_service(lambda: jobs.observe(self.client, is_outdated))

    def _features(self):
        # type: () -> Found
        return self._in_service(lambda: search.observe(self.client, self.baseline.get("search_indexes")))

    def _next_features(self, now, target):
        # type: (Found, Version) -> Found
        """Without a search service, only a survey of the clients reads every design document."""
        indexes = now["search_indexes"]
        if not indexes and self.params.get("clients"):
            try:
                indexes = native(search.find(self.client, self.client.all_dbs()))
            except FleetError:  # an unreadable database has its own finding
                pass
        return {"features": search.predict(now, target), "findings": search.findings(indexes, now["features"])}

    def expected(self, after, announced):
        # type: (Found, List[Found]) -> Tuple[Found, List[Found]]
        return self.baseline, announced + search.left_behind(self.baseline, self.client.api())

    def config_files(self):
        # type: () -> List[str]
        return [os.path.join(self.etc, "vm.args")]

    def _configuration(self):
        # type: () -> Found
        version, arguments = self.client.api(), self._arguments()
        default_ini, texts = self._files()
        saved = ini.effective([default_ini] + texts, version)
        self._live = self._reported() if version >= LOCAL_ALIAS else saved
        observed = _described(_with_deletions(self._live, texts, version), default_ini, version)
        observed["settings"].update(erlang.settings(arguments), **self._environment())
        observed["version"] = list(version)
        configured = ini.effective(texts, config.LAST_KEY_WINS)
        observed["configured"] = {label(name): digest(value) for name, value in configured.items()}
        observed["keys_by_file"] = _keys_by_file(erlang.ini_files(self.etc, arguments))
        observed["unsaved"] = [
            label(name) for name in set(saved) | set(self._live) if saved.get(name) != self._live.get(name)
        ]
        return observed

    def _reported(self):
        # type: () -> Settings
        """Return the settings that the running server reports, without the empty ones."""
        reported = {}
        for section, keys in native(self.client.request("GET", "/_node/_local/_config")).items():
            for key, value in keys.items():
                if value:
                    reported[section, key] = value
        if not reported:
            raise FleetError("{0} reports no settings".format(self.client.url))
        return reported

    def _arguments(self):
        # type: () -> List[str]
        if not self.processes:
            return []
        return erlang.command_line(self.processes[0]["pid"])

    def _environment(self):
        # type: () -> Dict[str, str]
        """The flags among the variables are part of the arguments."""
        if not self.processes:
            return {}
        variables = procfs.environment(self.processes[0]["pid"], "ERL_") or {}
        return {"environment " + name: value for name, value in variables.items() if name not in erlang.FLAG_VARIABLES}

    def _files(self):
        # type: () -> Tuple[str, List[str]]
        """Return the texts of default.ini and of the other ini files."""
        default_ini, texts = "", []
        for path in erlang.ini_files(self.etc, self._arguments()):
            if os.path.basename(path) == "default.ini":
                default_ini += live_file.read(path)
            else:
                texts.append(live_file.read(path))
        return default_ini, texts

    def _logins(self):
        # type: () -> Found
        """Only a rollback to a version with fewer kinds of hash can lock users out, so no other change reads all users."""
        version = self.client.api()
        if logins.reads_fewer(version, tuple(self.baseline.get("version", ()))):
            return self._in_service(lambda: self._unreadable(version))
        return {"logins": {}}

    def _unreadable(self, version):
        # type: (Version) -> Found
        database = self._live.get(("chttpd_auth", "authentication_db"), "_users")
        return {
            "logins": dict(
                native(logins.of_users(self.client, database, version)), **logins.of_administrators(self._live, version)
            )
        }

    def predict(self, now):
        # type: (Found) -> Found
        if "settings" not in now:
            return {}
        version, target = self.client.api(), release(self.params["target"]["version"])
        current, texts = self._files()
        target_defaults = self._target_defaults(target < version)
        default_ini = target_defaults or current
        formats = FORMATS_TEXT if version < READS_BOTH <= target else ""
        expected = ini.effective([default_ini, formats] + texts, target)
        found = _described(_with_deletions(expected, texts, target), default_ini, target)
        found["settings"].update(self._next_runtime(now))
        found["effects"] = defaults.effects(now["defaults"], found["defaults"])
        if "features" in now:
            found.update(self._next_features(now, target))
        if "anonymous" in now:
            found["anonymous"] = _next_access(now["anonymous"], (self._live, version), (expected, target))
        if "listeners" in now:
            found["listeners"] = ports.at_next_start(now["listeners"], expected, target, found["settings"])
            found["tls"] = dict(now["tls"], **self._next_tls(expected))
        if "jobs" in now:
            found["jobs"] = jobs.after_restart(now)
        if target != version and not target_defaults:
            cause = (
                "its default.ini is not on the node yet, so the comparison after the start will name any that changed"
            )
            found["findings"] = found.get("findings", []) + [not_checked("the defaults of the other version", cause)]
        if logins.reads_fewer(target, version):
            found.update(self._unreadable(target))
        return found

    def _next_tls(self, settings):
        # type: (Settings) -> Dict[str, str]
        """The running server has its key in memory. The next one opens the port even if it cannot read the files."""
        port, process = ports.tls_port(settings), self.processes[0]
        if not port:
            return {}
        for key in ports.TLS_FILES:
            path = settings.get(("ssl", key))
            if not path:
                continue
            located = os.path.join(os.path.dirname(self.etc.rstrip("/")), path)
            if not has_access(runtime().account(process["exe"], process), "r", located):
                return {port: "{0}: the user {1} cannot read {2}".format(rule.FAILS, process["user"], path)}
        return {}

    def _next_runtime(self, now):
        # type: (Found) -> Dict[str, str]
        """Return the arguments and variables of the next start, with pending edits of vm.args."""
        found = {name: value for name, value in now["settings"].items() if not name.startswith("[")}
        if self.processes:
            if restart.is_newer(
                self.config_files()[0], self.processes[0]["started"]
            ):  # otherwise a launcher adds what it lacks
                found = {name: value for name, value in found.items() if not name.startswith("vm.args ")}
            flags = procfs.environment(self.processes[0]["pid"], "ERL_") or {}
            found.update(erlang.settings(erlang.next_arguments(live_file.read(self.config_files()[0]), flags)))
        return found

    def _target_defaults(self, is_rollback):
        # type: (bool) -> str
        """Return the target's default.ini, or "" while its package is still in a repository."""
        target, inside = self.params["target"], os.path.join(self.etc.lstrip("/"), "default.ini")
        if is_rollback:
            return live_file.read(os.path.join(self.params["backup_dir"], "files", inside))
        if target["defaults"] or not target["package"]:
            return native(target["defaults"] or "")
        return runtime().packaged_text(target["package"], os.sep + inside, staging.unpack)

    def is_edit(self, difference, after):
        # type: (rule.Difference, Found) -> bool
        """The swap undoes what a package does to the ini files, and a start reads nothing else. Any other value is an operator's."""
        if difference.kind == "features":
            index = self.baseline["search_indexes"].get(difference.name)
            return bool(index) and difference.after is None and search.was_edited(self.client, index)
        if difference.kind == "administrators":
            return label(("admins", difference.name)) in self._edited_keys(after)
        if difference.kind == "settings" and difference.name.startswith("["):
            return difference.name in self._edited_keys(after)
        if difference.kind == "settings":  # an argument or a variable of the Erlang VM
            return self.files_were_edited(after)
        if difference.kind in CAUSES:
            return self._cause_was_edited(difference.kind, after)
        return super(CouchdbObserver, self).is_edit(difference, after)

    def _edited_keys(self, after):
        # type: (Found) -> Set[str]
        """Return the keys that were changed in the ini files, or only in the server's memory."""
        if "configured" not in self.baseline or "configured" not in after:
            return set()
        before, now = self.baseline["configured"], after["configured"]
        edited = {name for name in set(before) | set(now) if before.get(name) != now.get(name)}
        edited.update(after["unsaved"])
        for path, keys in self.baseline.get("keys_by_file", {}).items():
            # A file that is gone or blank does not show who removed its keys.
            if path not in after["keys_by_file"]:
                edited.difference_update(keys)
        return edited

    def _cause_was_edited(self, kind, after):
        # type: (str, Found) -> bool
        """Return whether an operator edited a setting that governs a kind."""
        for difference in rule.differences(self.baseline, after):
            if (
                difference.kind == "settings"
                and re.search(CAUSES[kind], difference.name)
                and self.is_edit(difference, after)
            ):
                return True
        return False


def _keys_by_file(paths):
    # type: (List[str]) -> Dict[str, List[str]]
    """Return the keys that each ini file sets. A file without any is left out."""
    keys_by_file = {}
    for path in paths:
        keys = ini.effective([live_file.read(path)], config.LAST_KEY_WINS)
        if keys:
            keys_by_file[path] = sorted(label(name) for name in keys)
    return keys_by_file


def _administrators(settings):
    # type: (Settings) -> Dict[str, str]
    return {
        key: rule.ADMINISTRATOR
        for (section, key), value in settings.items()
        if section == "admins" and value != DELETED
    }


def _labelled(settings):
    # type: (Settings) -> Dict[str, str]
    return {
        label(name): conceal(value) if name[0] == "jwt_keys" else value
        for name, value in settings.items()
        if name[0] not in NO_SETTINGS and name[1] != config.FLAG
    }


def _with_deletions(settings, texts, version):
    # type: (Settings, List[str], Version) -> Settings
    """Mark the keys that a later file unsets. The default does not describe them, because default.ini may only have an example."""
    deleted = set(ini.effective(texts, ini.NO_DELETION)) - set(ini.effective(texts, version))
    return dict([(name, DELETED) for name in deleted] + list(settings.items()))


def _described(settings, default_ini, version):
    # type: (Settings, str, Version) -> Found
    """Return settings, defaults and administrators. The former formats are left out, because findings of their own cover them."""
    ours = [name for name, value in FORMATS if settings.get(name) == value]
    applying = {
        name: value for name, value in defaults.applying(default_ini, version, settings).items() if name not in ours
    }
    return {
        "settings": _labelled({name: value for name, value in settings.items() if name not in ours}),
        "defaults": _labelled(applying),
        "administrators": _administrators(settings),
    }


def _next_access(access, old, new):
    # type: (Dict[str, str], Tuple[Settings, Version], Tuple[Settings, Version]) -> Dict[str, str]
    """Return the access as observed, except where other settings or another version change it."""
    changing = [path for path in PUBLIC + FOR_ADMINISTRATORS if _is_open(path, *old) != _is_open(path, *new)]
    return dict(access, **{"GET " + path: rule.ALLOWED if _is_open(path, *new) else rule.REFUSED for path in changing})


def _is_open(path, settings, version):
    # type: (str, Settings, Version) -> bool
    def is_on(key, default=False):
        # type: (str, bool) -> bool
        return settings.get(("chttpd", key), str(default).lower()) == "true"

    if is_on("require_valid_user_except_for_up"):
        return path == "/_up"
    if is_on("require_valid_user"):
        return False
    is_public = path in PUBLIC or (path == "/_all_dbs" and not is_on("admin_only_all_dbs", version >= (3, 0)))
    return is_public or not _administrators(settings)
