# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Observe a node of CouchDB or Cloudant Local for node_service. Its option config is the configuration directory.

An observer supplies what the rule of _service compares: settings, administrators, anonymous access and replication
jobs, and for CouchDB also defaults, features and unreadable logins. For CouchDB it predicts these for another version
from the ini files and that version's default.ini. It also decides which differences an operator or a client made.

A difference is excused only with evidence, such as a changed ini file or a tombstone; what is merely gone is not. A new
replication job needs none. In maintenance mode, whatever needs a database is deferred. Access to each database is not
seen here: it is compared through its _security.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os
import re
import time

from ... import _annotations as t
from ..._errors import FleetError
from ..._evidence import not_checked
from ..._host import procfs, restart
from ..._host.account import has_access
from ..._host.store import native
from ..._packages import staging
from ..._runtime.current import runtime
from ..._service import rule
from ..._service.observer import Observer, conceal, concealed, digest
from ..._version_rules.couchdb import LAST_KEY_WINS, LOCAL_ALIAS, NO_DELETION, READS_BOTH
from ..api.client import connect_locally
from ..config import config, defaults, erlang, ini, live_file, ports
from ..config.ini import label
from ..config.known_defaults import ALL_DBS, BY_NAME
from ..config.own_settings import FORMATS, FORMATS_TEXT, release
from . import javascript, jobs, logins, peruser, search
from .clients import CouchdbReader
from .reads import CouchdbReads

Settings = t.Dict[t.Tuple[str, str], str]
Version = t.Tuple[int, ...]
Json = t.Dict[str, t.Any]

PUBLIC_PATHS = ("/", "/_up")
ADMINISTRATOR_PATHS = ("/_all_dbs", "/_active_tasks")
ANONYMOUS_PATHS = PUBLIC_PATHS + ADMINISTRATOR_PATHS
"""The requests made without credentials."""


DELETED = "(deleted)"
"""The value of a key that a later ini file unsets."""
NOT_SETTINGS = ("admins", "features", "vendor")
"""The sections that are left out of the kind settings."""

_LISTENING = r"\] (bind_address|port|additional_port|enable|httpsd)$|^(vm\.args|environment) "
_ADMITTING = r"\] (require_valid_user\w*|admin_only_all_dbs|authentication_handlers)$"
CAUSES = {"anonymous": _ADMITTING, "listeners": _LISTENING, "tls": _LISTENING}
"""The settings whose change explains a difference of another kind."""

IniTexts = collections.namedtuple("IniTexts", ["default_ini", "others"])
"""The text of default.ini, and a list with those of the other ini files, in the order in which they are read."""

Server = collections.namedtuple("Server", ["settings", "version"])
"""The running server, or that of the next start."""


class CloudantObserver(Observer):
    """Observes Cloudant Local, and is the base for CouchDB.

    Cloudant Local 1.0 has no configuration API, and an installation writes new ini files. The former settings must be
    in them.
    """

    helpers = ("epmd",)
    variables = "ERL_|COUCHDB_"

    def __init__(self, params, baseline):
        # type: (Json, Json) -> None
        super(CloudantObserver, self).__init__(params, baseline)
        self.etc = params["config"]
        uses_tls = params["url"].startswith("https:")
        self._address = dict(params, host=self.probe.host, port=self.probe.port, ssl=uses_tls)
        self.client = connect_locally(self._address)
        self._anonymous_client = connect_locally(dict(self._address, username=None))
        self._jobs_deadline = time.time() + jobs.START_SECONDS

    def config_files(self):
        # type: () -> list[str]
        return []

    def parts(self):
        # type: () -> list[tuple[str, t.Callable[[], Json]]]
        return [("configuration", self._configuration), ("anonymous", self._anonymous), ("jobs", self._jobs)]

    def tls_ports(self, observation):
        # type: (Json) -> list[int]
        # The plain port is left out, because it does not answer a handshake until the timeout.
        port = observation.get("settings", {}).get("[ssl] port", str(ports.TLS_PORT))
        if not port.isdigit():
            return []
        return [int(port)]

    def answer_source(self, observation):
        # type: (Json) -> CouchdbReads
        return CouchdbReads(self.client)

    def is_in_service(self):
        # type: () -> bool
        return self.client.up()["status"] not in ("maintenance_mode", "nolb")

    def _is_in_maintenance(self):
        # type: () -> bool
        return self.client.up()["status"] == "maintenance_mode"

    def _configuration(self):
        # type: () -> Json
        """Return settings and administrators from the local ini files. Settings that the baseline lacks are omitted."""
        texts = [live_file.read(path) for path in config.ini_files(self.etc, ("local",))]
        configured = ini.effective(texts, self.client.api())
        if not configured:
            raise FleetError("No settings were found in the ini files of {0}".format(self.etc))
        settings = _labelled(configured)
        if "settings" in self.baseline:
            settings = {name: value for name, value in settings.items() if name in self.baseline["settings"]}
        return {"settings": settings, "administrators": _administrators(configured)}

    def _saved_settings(self):
        # type: () -> Settings
        return ini.effective([live_file.read(path) for path in config.ini_files(self.etc)], self.client.api())

    def pending_differences(self, now):
        # type: (Json) -> list[rule.Difference]
        from . import cloudant_start  # other runs do not compile it

        saved = Server(self._saved_settings(), self.client.api())
        will_be_open = {"GET " + path: _is_open(path, saved) for path in PUBLIC_PATHS}
        return cloudant_start.differences(now, saved.settings, will_be_open, self.etc, self.processes[0]["pid"])

    def files_read_at_start(self):
        # type: () -> list[str]
        return config.ini_files(self.etc) + [os.path.join(self.etc, "vm.args")]

    def content_digests(self, path):
        # type: (str) -> list[str]
        from . import cloudant_start

        if not path.endswith(".ini"):
            return super(CloudantObserver, self).content_digests(path)
        return cloudant_start.digests(ini.effective([live_file.read(path)], self.client.api()))

    def _anonymous(self):
        # type: () -> Json
        return {"anonymous": {"GET " + path: self._anonymous_access(path) for path in ANONYMOUS_PATHS}}

    def _anonymous_access(self, path):
        # type: (str) -> str
        """Return whether a request without credentials passes the authorization: rule.ALLOWED or rule.REFUSED."""
        try:
            self._anonymous_client.request("GET", path + "?limit=1")
        except FleetError as error:
            if "http_status" not in error.facts:
                raise
            status = error.facts["http_status"]
            if status in (401, 403):
                return rule.REFUSED
            # In maintenance mode, a request that passes the authorization can still fail. At other times, a server
            # error shows neither that strangers are admitted nor that they are refused.
            if status >= 500 and not self._is_in_maintenance():
                raise
        return rule.ALLOWED

    def _jobs(self):
        # type: () -> Json
        return self._unless_in_maintenance(
            lambda: jobs.observe_started(self.client, self.baseline, self._jobs_deadline)
        )

    def _unless_in_maintenance(self, observe):
        # type: (t.Callable[[], Json]) -> Json
        """Return the kinds that observe() finds, or defer them to the comparison in service."""
        # A node in maintenance mode may be unable to read databases.
        if self._is_in_maintenance():
            return {"deferred": True}
        return native(observe())

    def is_edit(self, difference, after):
        # type: (rule.Difference, Json) -> bool
        """Return whether a job is new, or whether its document was changed or deleted by a client, or has completed."""
        if difference.kind != "jobs":
            return False
        if difference.before is None:
            return True
        earlier_digest = self.baseline["job_documents"].get(difference.name)
        current_digest = after["job_documents"].get(difference.name)
        if earlier_digest is not None and current_digest is None:
            return jobs.was_deleted(self.client, difference.name)
        return earlier_digest != current_digest


class CouchdbObserver(CloudantObserver):
    """Observes Apache CouchDB.

    Besides the kinds, an observation has the version, and this evidence for an operator's edits:

    configured: a digest of each value in the ini files other than default.ini.
    keys_by_file: the keys that each ini file sets.
    unsaved: the keys for which the running server has another value than the files.
    """

    def __init__(self, params, baseline):
        # type: (Json, Json) -> None
        super(CouchdbObserver, self).__init__(params, baseline)
        self._live_settings = {}  # type: Settings
        self.patience += search.start_seconds(baseline)

    # Observing

    def parts(self):
        # type: () -> list[tuple[str, t.Callable[[], Json]]]
        return super(CouchdbObserver, self).parts() + [("logins", self._logins), ("features", self._features)]

    def config_files(self):
        # type: () -> list[str]
        return [self._vm_args_path()]

    def client_reader(self, observation):
        # type: (Json) -> CouchdbReader
        return CouchdbReader(self.processes[0], self.client, self._live_settings, self.params["username"])

    def _vm_args_path(self):
        # type: () -> str
        return os.path.join(self.etc, "vm.args")

    def _configuration(self):
        # type: () -> Json
        """Return settings, defaults, administrators, version and the evidence. Remember the live settings."""
        version = self.client.api()
        arguments = self._arguments()
        texts = self._read_ini_files()
        saved = ini.effective([texts.default_ini] + texts.others, version)
        # Without /_node/_local, the files have to stand for the running server.
        live = self._reported_settings() if LOCAL_ALIAS.applies_to(version) else saved
        self._live_settings = live

        observation = _described(_with_deletions(live, texts.others, version), texts.default_ini, version)
        observation["settings"].update(erlang.settings(arguments))
        observation["settings"].update(self._environment())
        observation["version"] = list(version)

        # The evidence is read in one dialect, whichever version runs.
        configured = ini.effective(texts.others, LAST_KEY_WINS.at)
        observation["configured"] = {label(name): digest(value) for name, value in configured.items()}
        observation["keys_by_file"] = _keys_by_file(erlang.ini_files(self.etc, arguments))
        observation["unsaved"] = [label(name) for name in set(saved) | set(live) if saved.get(name) != live.get(name)]
        return observation

    def _reported_settings(self):
        # type: () -> Settings
        """Return the settings that the running server reports, without the empty ones."""
        response = native(self.client.request("GET", "/_node/_local/_config"))
        reported = {}
        for section, values in response.items():
            for key, value in values.items():
                if value:
                    reported[section, key] = value
        if not reported:
            raise FleetError("{0} reports no settings".format(self.client.url))
        return reported

    def _arguments(self):
        # type: () -> list[str]
        if not self.processes:
            return []
        return erlang.command_line(self.processes[0]["pid"])

    def _environment(self):
        # type: () -> dict[str, str]
        """Return the server's Erlang variables as settings, except those whose flags are part of its arguments."""
        if not self.processes:
            return {}
        variables = _erlang_variables(self.processes[0])
        return {"environment " + name: value for name, value in variables.items() if name not in erlang.FLAG_VARIABLES}

    def _read_ini_files(self):
        # type: () -> IniTexts
        default_ini = ""
        others = []
        for path in erlang.ini_files(self.etc, self._arguments()):
            if os.path.basename(path) == "default.ini":
                default_ini += live_file.read(path)
            else:
                others.append(live_file.read(path))
        return IniTexts(default_ini, others)

    def _features(self):
        # type: () -> Json
        return self._unless_in_maintenance(lambda: search.observe(self.client, self.baseline.get("search_indexes")))

    def _logins(self):
        # type: () -> Json
        """Return the logins that the change since the baseline has made unreadable."""
        version = self.client.api()
        baseline_version = tuple(self.baseline.get("version", ()))
        # Only a rollback to a version with fewer kinds of hash can lock users out, so no other change reads all users.
        if not logins.reads_fewer(version, baseline_version):
            return {"logins": {}}
        return self._unless_in_maintenance(lambda: self._unreadable_logins(version))

    def _unreadable_logins(self, version):
        # type: (Version) -> Json
        """Return the kind logins: the users and administrators whose hashes a version cannot check."""
        database = self._live_settings.get(("chttpd_auth", "authentication_db"), "_users")
        unreadable = native(logins.of_users(self.client, database, version))
        unreadable.update(logins.of_administrators(self._live_settings, version))
        return {"logins": unreadable}

    # Predicting

    def restart_findings(self):
        # type: () -> list[Json]
        return peruser.findings(self.client, self._saved_settings())

    def predict(self, now):
        # type: (Json) -> Json
        """Return the kinds as the target version will have them, for those that the current observation has."""
        if "settings" not in now:
            return {}
        version = self.client.api()
        target = release(self.params["target"]["version"])
        texts = self._read_ini_files()
        target_default_ini = self._target_default_ini(is_rollback=target < version)
        default_ini = target_default_ini or texts.default_ini
        # An upgrade across READS_BOTH adds our file that keeps the former formats.
        formats_text = FORMATS_TEXT if READS_BOTH.is_crossed(version, target) else ""
        next_settings = ini.effective([default_ini, formats_text] + texts.others, target)

        prediction = _described(_with_deletions(next_settings, texts.others, target), default_ini, target)
        prediction["settings"].update(self._next_erlang_settings(now))
        prediction["effects"] = defaults.effects(now["defaults"], prediction["defaults"])
        if "features" in now:
            prediction.update(self._next_features(now, target))
        if "anonymous" in now:
            running = Server(self._live_settings, version)
            prediction["anonymous"] = _next_access(now["anonymous"], running, Server(next_settings, target))
        if "listeners" in now:
            erlang_settings = prediction["settings"]
            prediction["listeners"] = ports.at_next_start(now["listeners"], next_settings, target, erlang_settings)
            prediction["tls"] = dict(now["tls"], **self._next_tls_failures(next_settings))
        if "jobs" in now:
            prediction["jobs"] = jobs.after_restart(now)
        if target != version and not target_default_ini:
            prediction.setdefault("findings", []).append(_defaults_not_checked())
        if logins.reads_fewer(target, version):
            prediction.update(self._unreadable_logins(target))
        return prediction

    def _saved_settings(self):
        # type: () -> Settings
        texts = self._read_ini_files()
        return ini.effective([texts.default_ini] + texts.others, self.client.api())

    def pending_differences(self, now):
        # type: (Json) -> list[rule.Difference]
        return rule.differences(now, concealed(self.predict(now)), self.same) + self._pending_passwords()

    def _pending_passwords(self):
        # type: () -> list[rule.Difference]
        """Return the administrators whose password is another in the files. The run cannot follow a change of its own."""
        differences = []
        for name, saved in sorted(self._saved_settings().items()):
            section, user = name
            running = self._live_settings.get(name, saved)
            if section != "admins" or saved == running:
                continue
            is_own = user == self.params["username"]
            if is_own and saved == self.params["password"]:
                continue
            differences.append(rule.Difference("settings", label(name), conceal(running), conceal(saved)))
            if is_own:
                differences.append(rule.Difference("logins", user, None, "changed, which can lock this run out"))
        return differences

    def files_read_at_start(self):
        # type: () -> list[str]
        """Return vm.args and the TLS files. The server itself edits the ini files."""
        home = os.path.dirname(self.etc.rstrip("/"))
        paths = self.config_files()
        if ports.tls_port(self._live_settings):
            paths += [os.path.join(home, self._live_settings.get(("ssl", key), "")) for key in ports.TLS_FILES]
        return paths

    def test_start(self):
        # type: () -> str
        from . import start_test  # other runs do not compile it

        self._find_processes()
        return start_test.problem(self.processes[0]["pid"], self.etc, self._saved_settings())

    def _target_default_ini(self, is_rollback):
        # type: (bool) -> str
        """Return the target's default.ini, or "" while its package is still in a repository."""
        target = self.params["target"]
        relative_path = os.path.join(self.etc.lstrip("/"), "default.ini")
        if is_rollback:
            saved = live_file.read(os.path.join(self.params["backup_dir"], "files", relative_path))
            return saved or native(target["defaults"] or "")  # a downgrade has no backup before its staging
        if target["defaults"]:
            return native(target["defaults"])
        if target["package"]:
            return runtime().packaged_text(target["package"], os.sep + relative_path, staging.unpack)
        return ""

    def _next_erlang_settings(self, now):
        # type: (Json) -> dict[str, str]
        """Return the arguments and variables of the next start, with pending edits of vm.args."""
        settings = {name: value for name, value in now["settings"].items() if not _is_ini_label(name)}
        if not self.processes:
            return settings
        process = self.processes[0]
        # If vm.args is unchanged since the start, a running argument that it lacks comes from a launcher, and stays.
        if restart.is_newer(self._vm_args_path(), process["started"]):
            settings = {name: value for name, value in settings.items() if not name.startswith("vm.args ")}
        variables = _erlang_variables(process)
        arguments = erlang.next_arguments(live_file.read(self._vm_args_path()), variables)
        settings.update(erlang.settings(arguments))
        return settings

    def _next_features(self, now, target):
        # type: (Json, Version) -> Json
        """Return the target's features, findings about the search services in use, and where JavaScript is used."""
        prediction = {"features": search.predict(now, target)}  # type: Json
        indexes = now["search_indexes"]
        # Only a survey of the clients reads every design document.
        if self.params.get("clients"):
            survey = javascript.Survey()
            try:
                indexes = native(search.find(self.client, self.client.all_dbs(), survey))
                prediction["javascript"] = survey.result()
            except FleetError:  # an unreadable database has its own finding
                pass
        prediction["findings"] = search.findings(indexes, now["features"])
        return prediction

    def _next_tls_failures(self, settings):
        # type: (Settings) -> dict[str, str]
        """Return the failure of the TLS port if the server's user cannot read one of its files, and otherwise {}."""
        port = ports.tls_port(settings)
        if not port:
            return {}
        if not self.processes:  # the port belongs to a process with another name
            program = os.path.basename(self.params["program"])
            raise FleetError(
                "The server's access to its TLS files cannot be checked: no process {0} was found".format(program),
                remedy="start CouchDB with its own service, and run again",
            )
        process = self.processes[0]
        home = os.path.dirname(self.etc.rstrip("/"))
        # The running server has its key in memory. The next one opens the port even if it cannot read the files.
        for key in ports.TLS_FILES:
            path = settings.get(("ssl", key))
            if not path:
                continue
            account = runtime().account(process["exe"], process)
            if not has_access(account, "r", os.path.join(home, path)):
                return {port: "{0}: the user {1} cannot read {2}".format(rule.FAILS, process["user"], path)}
        return {}

    # Explaining differences

    def expected(self, after, announced):
        # type: (Json, list[Json]) -> tuple[Json, list[Json]]
        """Return the baseline, and the announcements plus the features that an older version may lack."""
        return self.baseline, announced + search.left_behind(self.baseline, self.client.api())

    def is_edit(self, difference, after):
        # type: (rule.Difference, Json) -> bool
        """Return whether there is evidence that an operator or a client made a difference."""
        if difference.kind == "features":
            return self._was_index_removed(difference)
        if difference.kind == "administrators":
            return label(("admins", difference.name)) in self._edited_keys(after)
        if difference.kind == "settings" and _is_ini_label(difference.name):
            return difference.name in self._edited_keys(after)
        if difference.kind == "settings":  # an argument or a variable of the Erlang VM
            return self.files_were_edited(after)
        if difference.kind in CAUSES:
            return self._cause_was_edited(difference.kind, after)
        return super(CouchdbObserver, self).is_edit(difference, after)

    def _was_index_removed(self, difference):
        # type: (rule.Difference) -> bool
        """Return whether a difference in the features is a search index that a client has removed."""
        index = self.baseline["search_indexes"].get(difference.name)
        if not index or difference.after is not None:
            return False
        return search.was_edited(self.client, index)

    def _edited_keys(self, after):
        # type: (Json) -> set[str]
        """Return the keys that were changed in the ini files, or only in the server's memory."""
        if "configured" not in self.baseline or "configured" not in after:
            return set()
        # The swap undoes what a package does to the ini files, and a start reads nothing else. So any other value is an
        # operator's.
        before = self.baseline["configured"]
        now = after["configured"]
        edited = {name for name in set(before) | set(now) if before.get(name) != now.get(name)}
        edited.update(after["unsaved"])
        for path, keys in self.baseline.get("keys_by_file", {}).items():
            # A file that is gone or blank does not show who removed its keys.
            if path not in after["keys_by_file"]:
                edited.difference_update(keys)
        return edited

    def _cause_was_edited(self, kind, after):
        # type: (str, Json) -> bool
        """Return whether an operator edited a setting that governs a kind."""
        for difference in rule.differences(self.baseline, after):
            if difference.kind != "settings" or not re.search(CAUSES[kind], difference.name):
                continue
            if self.is_edit(difference, after):
                return True
        return False


def _erlang_variables(process):
    # type: (Json) -> dict[str, str]
    return procfs.environment(process["pid"], "ERL_") or {}


def _is_ini_label(name):
    # type: (str) -> bool
    """Return whether a setting is "[section] key", and not an argument or a variable of the Erlang VM."""
    return name.startswith("[")


def _defaults_not_checked():
    # type: () -> Json
    cause = "its default.ini is not on the node yet, so the comparison after the start will name any that changed"
    return not_checked("the defaults of the other version", cause)


def _keys_by_file(paths):
    # type: (list[str]) -> dict[str, list[str]]
    """Return the keys that each ini file sets. A file without any is left out."""
    keys_by_file = {}
    for path in paths:
        settings = ini.effective([live_file.read(path)], LAST_KEY_WINS.at)
        if settings:
            keys_by_file[path] = sorted(label(name) for name in settings)
    return keys_by_file


def _administrators(settings):
    # type: (Settings) -> dict[str, str]
    """Return the kind administrators, which has their names without their hashes."""
    administrators = {}
    for (section, name), value in settings.items():
        if section == "admins" and value != DELETED:
            administrators[name] = rule.ADMINISTRATOR
    return administrators


def _labelled(settings):
    # type: (Settings) -> dict[str, str]
    """Return settings by "[section] key", without NOT_SETTINGS and the maintenance flag. JWT keys are concealed."""
    labelled = {}
    for name, value in settings.items():
        section, key = name
        if section in NOT_SETTINGS or key == config.FLAG:
            continue
        labelled[label(name)] = conceal(value) if section == "jwt_keys" else value
    return labelled


def _with_deletions(settings, texts, version):
    # type: (Settings, list[str], Version) -> Settings
    """Return the settings, plus DELETED for each key that they lack because a later file unsets it in this version."""
    # The default does not describe such a key, because default.ini may only have an example.
    deleted = set(ini.effective(texts, NO_DELETION.at)) - set(ini.effective(texts, version))
    marked = dict.fromkeys(deleted, DELETED)
    marked.update(settings)
    return marked


def _described(settings, default_ini, version):
    # type: (Settings, str, Version) -> Json
    """Return the kinds settings, defaults and administrators."""
    # The former formats are left out, because findings of their own cover them.
    former_formats = [name for name, value in FORMATS if settings.get(name) == value]
    applying_defaults = defaults.applying(default_ini, version, settings)
    return {
        "settings": _labelled(_without(settings, former_formats)),
        "defaults": _labelled(_without(applying_defaults, former_formats)),
        "administrators": _administrators(settings),
    }


def _without(settings, names):
    # type: (Settings, list[tuple[str, str]]) -> Settings
    return {name: value for name, value in settings.items() if name not in names}


def _next_access(observed, running, next_server):
    # type: (dict[str, str], Server, Server) -> dict[str, str]
    """Return the anonymous access as observed, except where other settings or another version change it."""
    access = dict(observed)
    for path in ANONYMOUS_PATHS:
        will_be_open = _is_open(path, next_server)
        if will_be_open != _is_open(path, running):
            access["GET " + path] = rule.ALLOWED if will_be_open else rule.REFUSED
    return access


def _is_open(path, server):
    # type: (str, Server) -> bool
    """Return whether a server's settings allow a GET of a path without credentials."""
    settings = server.settings
    if settings.get(("chttpd", "require_valid_user_except_for_up")) == "true":
        return path == "/_up"
    if settings.get(("chttpd", "require_valid_user")) == "true":
        return False
    if path in PUBLIC_PATHS:
        return True
    if path == "/_all_dbs":
        default = BY_NAME[ALL_DBS].value_in(server.version)
        if settings.get(("chttpd", "admin_only_all_dbs"), default) != "true":
            return True
    # On a server without administrators, everyone is one.
    return not _administrators(settings)
