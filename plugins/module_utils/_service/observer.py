# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Observes a service on its own node. A product's subclass adds what only its API and files show."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import hashlib
import os
import re
import time

from ansible.module_utils.common.text.converters import to_bytes

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError, problem_of
from .._host import procfs, service_info, staleness
from .._http.connection import USER_AGENT
from .._http.ready import Probe
from .._runtime.current import runtime
from .._stdlib import HTTPException
from . import listeners, rule

SECRET_NAME = re.compile(r"secret|password|passphrase|token|cookie|credential|license-key", re.IGNORECASE)
ATTEMPTS = 4
"""How often a request without credentials is sent while it gets a server error."""
PAUSE = 0.25
CONFIGURED = ("settings", "listeners", "tls", "anonymous")
"""The kinds that an edit of the configuration can change."""


def digest(text):
    # type: (t.Any) -> str
    return hashlib.sha256(to_bytes(text)).hexdigest()


NO_SETTINGS = digest("")
"""The digest of a file that is missing, is empty, or has no line that changes a setting."""


def conceal(value):
    # type: (str) -> str
    """Return a text that can be compared in place of a secret, and that reports mask."""
    if not value or value.startswith(rule.SECRET):
        return value
    return rule.SECRET + digest(value)


def concealed(observation):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    """Conceal the settings whose name or value suggests a secret, in place, and return the observation."""
    for part in ("settings", "defaults"):
        settings = observation.get(part, {})
        for name, value in list(settings.items()):
            if _is_secret(name, value):
                settings[name] = conceal(value)
    return observation


def _is_secret(name, value):
    # type: (str, str) -> bool
    holds_login = procfs.mask_logins(value) != value
    if holds_login:
        return True
    return bool(SECRET_NAME.search(name)) and value not in ("true", "false")


def path_of(url):
    # type: (str) -> str
    """Return what follows the host and port in a URL, or "/"."""
    parts = url.split("/", 3)  # the scheme, "", the host, and the rest
    if len(parts) <= 3:
        return "/"
    return "/" + parts[3]


class Observer(object):
    """Observes the listeners of any service, and what its url allows without credentials.

    params: the options of node_service. baseline: the observation before the change, or {}.
    """

    helpers = ()  # type: t.Any
    """The names of further programs that listen for the service."""
    variables = "="
    """Matches the lines of the service's unit and environment files that change its settings."""
    client_kinds = ()  # type: t.Any
    """The kinds that are changed only through the API, and that a rollback therefore keeps."""
    patience = 10.0
    """Seconds after the first response in which the server may still be opening ports and starting jobs."""

    def __init__(self, params, baseline):
        # type: (dict[str, t.Any], dict[str, t.Any]) -> None
        self.params = params
        self.baseline = baseline
        self.probe = None  # type: t.Any
        if params["url"]:
            self.probe = Probe(params["url"], certificate=params["certificate"])
        self.processes = []  # type: list[dict[str, t.Any]]
        self.service = runtime().service(params["service"])

    def parts(self):
        # type: () -> list[tuple[str, t.Callable[[], dict[str, t.Any]]]]
        """Return named functions that each observe some kinds. One that raises FleetError leaves those unobserved.

        Saved plans approve a failed part by its name, so keep the names.
        """
        if not self.probe:
            return []
        return [("anonymous", self._anonymous)]

    def predict(self, now):
        # type: (dict[str, t.Any]) -> dict[str, t.Any]
        """Return the kinds that can be foreseen for params["target"], given the current observation."""
        return {}

    def restart_findings(self):
        # type: () -> list[dict[str, t.Any]]
        """Return findings for what the next start breaks, whatever its version."""
        return []

    def pending_differences(self, now):
        # type: (dict[str, t.Any]) -> list[rule.Difference]
        """Return how the next start of the same version would differ, given the current observation."""
        return []

    def pending_findings(self, differences):
        # type: (list[rule.Difference]) -> list[dict[str, t.Any]]
        """Return the product's own findings against a restart, given the result of pending_differences()."""
        return []

    def stored_with_data(self, now):
        # type: (dict[str, t.Any]) -> list[rule.Difference]
        """Return the items that are part of the data, and so disappear if the server gets other directories."""
        return []

    def files_read_at_start(self):
        # type: () -> list[str]
        """Return the files whose edits pending_differences() may miss. Call that first."""
        return self.config_files()

    def start_files(self, paths):
        # type: (t.Sequence[str]) -> staleness.StartFiles
        """Return some files that the server reads at its start, to find their edits. Raises FleetError."""
        by_name = {runtime().layout.server_path(path): runtime().live_path(path) for path in paths}
        pids = [process["pid"] for process in self.processes]
        earlier = self.params.get("last_restart") or {"sightings": {}, "record": ""}
        restarted_at = os.path.getmtime(earlier["record"]) if os.path.exists(earlier["record"]) else 0.0
        return staleness.StartFiles(by_name, pids, earlier["sightings"], restarted_at, self.content_digests)

    def content_digests(self, path):
        # type: (str) -> list[str]
        """See the parameter digests_of of StartFiles."""
        return staleness.file_digests(path)

    def test_start(self):
        # type: () -> str
        """Return why a server with the next start's settings fails, or "" if it does not or has another test."""
        return ""

    def expected(self, after, announced):
        # type: (dict[str, t.Any], list[dict[str, t.Any]]) -> tuple[dict[str, t.Any], list[dict[str, t.Any]]]
        """Return the baseline and its announcements in the terms of the running version, given its observation."""
        return self.baseline, announced

    def client_reader(self, observation):
        # type: (dict[str, t.Any]) -> t.Any
        """Return the Reader of the running server's clients, or None if the product has none."""

    def answer_source(self, observation):
        # type: (dict[str, t.Any]) -> t.Any
        """Return the answers.Source of the running server, or None if the product has none."""

    def is_in_service(self):
        # type: () -> bool
        """Return whether the server tells load balancers and health checks that it takes clients."""
        return True

    def same(self, one, other):
        # type: (str, str) -> bool
        """Return whether two values of a setting have the same effect."""
        return one == other

    def tls_ports(self, observation):
        # type: (dict[str, t.Any]) -> list[int]
        """Return the ports that may use TLS. Other protocols would log the handshake as an error, or wait for more."""
        if not self.probe:
            return []
        return [self.probe.port]

    def config_files(self):
        # type: () -> list[str]
        if not self.params["config"]:
            return []
        return [self.params["config"]]

    def is_edit(self, difference, after):
        # type: (rule.Difference, dict[str, t.Any]) -> bool
        """Return whether there is evidence that an operator or a client made a difference since the baseline."""
        return difference.kind in CONFIGURED and self.files_were_edited(after)

    def files_were_edited(self, after):
        # type: (dict[str, t.Any]) -> bool
        """Return whether anyone but the run has edited the configuration or the unit since the server read them."""
        if self.baseline.get("pending"):
            return True
        for path in self._changed_files(after):
            # A file that is gone or blank does not show who removed it, and package scripts do remove files.
            if not os.path.exists(path) or not os.path.getsize(path):
                continue
            # A file that a swap restores or a package installs has an earlier mtime.
            if os.path.getmtime(path) > self.baseline["time"]:
                return True
        return False

    def _changed_files(self, after):
        # type: (dict[str, t.Any]) -> list[str]
        """Return the files whose settings differ from the baseline, except for the one that the swap placed."""
        earlier_digests = self.baseline["files"]
        unedited_digests = (NO_SETTINGS, self.baseline.get("staged"))
        changed = []
        for path, file_digest in after["files"].items():
            if file_digest != earlier_digests.get(path) and file_digest not in unedited_digests:
                changed.append(path)
        for path, earlier_digest in earlier_digests.items():
            has_lost_its_settings = earlier_digest != NO_SETTINGS and self._digest(path) == NO_SETTINGS
            if has_lost_its_settings:
                changed.append(path)
        return changed

    def pending_edits(self, observation, since):
        # type: (dict[str, t.Any], float) -> list[str]
        """Return the files that were edited after a time, and that the running process has not read."""
        if self.processes:
            since = max(since, self.processes[0]["started"] or 0)
        paths = [path for path, file_digest in sorted(observation["files"].items()) if file_digest != NO_SETTINGS]
        return [path for path in paths if os.path.getmtime(path) > since]

    def observe(self):
        # type: () -> dict[str, t.Any]
        """Return the observation. Besides the kinds, it has errors, and the evidence time, process and files."""
        paths = self.config_files() + service_info.service_files(self.service)
        observation = {"errors": [], "unchecked": [], "time": time.time()}  # type: dict[str, t.Any]
        observation["files"] = {path: self._digest(path) for path in paths}
        sockets = self._find_processes()
        observation["process"] = []
        if self.processes:
            first = self.processes[0]
            observation["process"].append([first["pid"], first["started"]])

        def _listeners():
            # type: () -> dict[str, t.Any]
            return self._listeners(sockets, observation)

        # The listeners come last, because they depend on the settings that the other parts observe.
        parts = self.parts() + [("listeners", _listeners)]
        for name, part in parts:
            try:
                observed = part()
            except FleetError as error:
                if error.facts.get("reason") in ("credentials", "unreachable"):
                    raise
                observation["errors"].append(problem_of(error))
                observation.setdefault("failed_parts", []).append(name)
                continue
            unchecked = observation["unchecked"] + observed.get("unchecked", [])
            observation.update(observed, unchecked=unchecked)
        return concealed(observation)

    def observe_settings(self):
        # type: () -> dict[str, t.Any]
        """Return only the first part of the observation, which is where a product has its settings."""
        self._find_processes()
        parts = self.parts()
        if not parts:
            return {}
        _name, first_part = parts[0]
        return concealed(first_part())

    def _digest(self, path):
        # type: (str) -> str
        """Return the digest of a configuration file. In a unit or environment file, only lines with settings count."""
        text = procfs.read_text(path)
        if path in self.config_files():
            return digest(text)
        lines = [line for line in text.splitlines(True) if not line.startswith("#")]
        return digest("".join(line for line in lines if re.search(self.variables, line)))

    def _find_processes(self):
        # type: () -> set[listeners.Socket]
        """Set processes, and return the service's sockets."""
        self.processes = list(runtime().processes(os.path.basename(self.params["program"])))
        sockets_by_pid = {process["pid"]: listeners.sockets_of(process["pid"]) for process in self.processes}
        # Of several servers on a host, the one that serves the URL counts.
        serving = [process for process in self.processes if self._serves_url(sockets_by_pid[process["pid"]])]
        if serving:
            self.processes = serving
        sockets = set()  # type: set[listeners.Socket]
        for process in self.processes:
            sockets.update(sockets_by_pid[process["pid"]])
        if not sockets:
            for process in self.processes_behind_url():
                sockets.update(listeners.sockets_of(process["pid"]))
        for name in self.helpers:
            for process in runtime().processes(name):
                sockets.update(listeners.sockets_of(process["pid"]))
        return sockets

    def processes_behind_url(self):
        # type: () -> list[dict[str, t.Any]]
        """Return pid and started of the host's process that listens on the URL's port, whatever its name."""
        if not self.probe or runtime().selection:
            return []
        listening = procfs.serving(self.probe.port)
        if not listening:
            return []
        return [{"pid": listening.pid, "started": listening.started}]

    def _serves_url(self, sockets):
        # type: (set[listeners.Socket]) -> bool
        return bool(self.probe) and any(listener.port == self.probe.port for listener in sockets)

    def _listeners(self, sockets, observation):
        # type: (set[listeners.Socket], dict[str, t.Any]) -> dict[str, t.Any]
        """Observe the kinds listeners and tls."""
        if not sockets:
            program = os.path.basename(self.params["program"])
            raise FleetError("No process {0} with a listening socket was found".format(program))
        tls_ports = self.tls_ports(observation)
        handshakes = {}
        for listener in sorted(sockets):
            if listener.protocol == "TCP" and listener.port in tls_ports:
                handshakes[listeners.name_of("TCP", listener.port)] = listeners.handshake(listener)
        fixed_ports = self._configured_ports(observation).union(tls_ports)
        return {
            "listeners": listeners.by_name(sockets, fixed_ports),
            "tls": {name: result for name, result in handshakes.items() if result},
        }

    def _configured_ports(self, observation):
        # type: (dict[str, t.Any]) -> set[int]
        """Return every number in the settings that could be a port."""
        texts = list(observation.get("settings", {}).values())
        texts += [procfs.read_text(path) for path in self.config_files()]
        return {int(number) for number in re.findall(r"\b\d{4,5}\b", "\n".join(texts))}

    def _anonymous(self):
        # type: () -> dict[str, t.Any]
        """Observe the kind anonymous, with a GET of the URL."""
        path = path_of(self.params["url"])
        is_refused = self.status("GET", path) in (401, 403)
        return {"anonymous": {"GET " + path: rule.REFUSED if is_refused else rule.ALLOWED}}

    def status(self, method, path):
        # type: (str, str) -> int
        """Return the HTTP status of a request without credentials or body."""
        for _attempt in range(ATTEMPTS):
            status = self._send(method, path)
            if status < 500:  # a server error says nothing about access
                return status
            time.sleep(PAUSE)  # a busy server throttles requests with 503
        raise FleetError("{0} {1} without credentials fails with HTTP {2}".format(method, path, status))

    def _send(self, method, path):
        # type: (str, str) -> int
        headers = {"Connection": "close", "Content-Length": "0", "User-Agent": USER_AGENT}
        try:
            connection = self.probe.connection(self.params["timeout"])
            try:
                connection.request(method, path, headers=headers)
                return int(connection.getresponse().status)
            finally:
                connection.close()
        except (EnvironmentError, HTTPException) as error:
            raise FleetError("{0} does not respond: {1}".format(self.params["url"], error), reason="unreachable")
