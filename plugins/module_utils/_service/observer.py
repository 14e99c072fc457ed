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

try:
    from http.client import HTTPException
except ImportError:  # Python 2.7
    from httplib import HTTPException  # type: ignore[import-not-found, no-redef]

from ansible.module_utils.common.text.converters import to_bytes

from .._errors import FleetError, problem_of
from .._host import procfs, service_info
from .._http.connection import USER_AGENT
from .._http.ready import Probe
from .._runtime.current import runtime
from . import listeners, rule

try:
    from typing import Any, Callable, Dict, List, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SECRET_NAME = re.compile(r"secret|password|passphrase|token|cookie|credential|license-key", re.IGNORECASE)
CONFIGURED = ("settings", "listeners", "tls", "anonymous")
"""The kinds that an edit of the configuration can change."""


def digest(text):
    # type: (Any) -> str
    return hashlib.sha256(to_bytes(text)).hexdigest()


def conceal(value):
    # type: (str) -> str
    """Return a text that can be compared in place of a secret, and that reports mask."""
    return value if not value or value.startswith(rule.SECRET) else rule.SECRET + digest(value)


def concealed(observation):
    # type: (Dict[str, Any]) -> Dict[str, Any]
    """Conceal the settings whose name or value suggests a secret."""
    for part in [observation[name] for name in ("settings", "defaults") if name in observation]:
        for name, value in list(part.items()):
            if (SECRET_NAME.search(name) and value not in ("true", "false")) or procfs.mask_logins(value) != value:
                part[name] = conceal(value)
    return observation


class Observer(object):
    """Observes the listeners of any service, and what its url allows without credentials.

    params: the options of node_service. baseline: the observation before the change, or {}.
    """

    helpers = ()  # type: Any
    """The names of further programs that listen for the service."""
    variables = "="
    """Matches the lines of the service's unit and environment files that change its settings."""
    patience = 10.0
    """Seconds after the first response in which the server may still be opening ports and starting jobs."""

    def __init__(self, params, baseline):
        # type: (Dict[str, Any], Dict[str, Any]) -> None
        self.params = params
        self.baseline = baseline
        self.probe = Probe(params["url"], certificate=params["certificate"]) if params["url"] else None  # type: Any
        self.processes = []  # type: List[Dict[str, Any]]
        self.service = runtime().service(params["service"])

    def parts(self):
        # type: () -> List[Callable[[], Dict[str, Any]]]
        """Return functions that each observe some kinds. One that raises FleetError leaves its kinds unobserved."""
        return [self._anonymous] if self.probe else []

    def predict(self, now):
        # type: (Dict[str, Any]) -> Dict[str, Any]
        """Return the kinds that can be foreseen for params["target"], given the current observation."""
        return {}

    def expected(self, after, announced):
        # type: (Dict[str, Any], List[Dict[str, Any]]) -> Tuple[Dict[str, Any], List[Dict[str, Any]]]
        """Return the baseline and its announcements in the terms of the version that runs now, given its observation."""
        return self.baseline, announced

    def client_reader(self, observation):
        # type: (Dict[str, Any]) -> Any
        """Return the Reader of the running server's clients, or None if the product has none."""

    def same(self, one, other):
        # type: (str, str) -> bool
        """Return whether two values of a setting have the same effect."""
        return one == other

    def tls_ports(self, observation):
        # type: (Dict[str, Any]) -> List[int]
        """Return the ports that may use TLS. Other protocols would log the handshake as an error, or wait for more."""
        return [self.probe.port] if self.probe else []

    def config_files(self):
        # type: () -> List[str]
        return [self.params["config"]] if self.params["config"] else []

    def is_edit(self, difference, after):
        # type: (rule.Difference, Dict[str, Any]) -> bool
        """Return whether there is evidence that an operator or a client made a difference since the baseline."""
        return difference.kind in CONFIGURED and self.files_were_edited(after)

    def files_were_edited(self, after):
        # type: (Dict[str, Any]) -> bool
        """A file that a swap restores or a package installs has an earlier mtime, and one that a swap places was staged."""
        known, now = self.baseline["files"], after["files"]
        unedited = (digest(""), self.baseline.get("staged"))
        changed = [path for path in now if now[path] != known.get(path) and now[path] not in unedited]
        emptied = [path for path in known if known[path] != digest("") == self._digest(path)]
        is_edited = any(not os.path.exists(path) or os.path.getmtime(path) > self.baseline["time"] for path in changed + emptied)
        return is_edited or bool(self.baseline.get("pending"))

    def pending_edits(self, observation, since):
        # type: (Dict[str, Any], float) -> List[str]
        """Return the files that were edited after a time, and that the running process has not read."""
        started = max([since] + [one["started"] or 0 for one in self.processes[:1]])
        return [path for path, found in sorted(observation["files"].items()) if found != digest("") and os.path.getmtime(path) > started]

    def observe(self):
        # type: () -> Dict[str, Any]
        """Return the observation. Besides the kinds, it has errors, and the evidence time, process and files."""
        paths = self.config_files() + service_info.service_files(self.service)
        found = {"errors": [], "time": time.time(), "files": {path: self._digest(path) for path in paths}}  # type: Dict[str, Any]
        sockets = self._find_processes()
        found["process"] = [[one["pid"], one["started"]] for one in self.processes[:1]]
        for part in self.parts() + [lambda: self._listeners(sockets, found)]:
            try:
                found.update(part())
            except FleetError as error:
                if error.facts.get("reason") in ("credentials", "unreachable"):
                    raise
                found["errors"].append(problem_of(error))
        return concealed(found)

    def observe_settings(self):
        # type: () -> Dict[str, Any]
        """Return only the first part of the observation, which is where a product has its settings."""
        self._find_processes()
        return concealed(self.parts()[0]()) if self.parts() else {}

    def _digest(self, path):
        # type: (str) -> str
        text = procfs.read_text(path)
        if path in self.config_files():
            return digest(text)
        return digest("".join(line for line in text.splitlines(True) if re.search(self.variables, line) and not line.startswith("#")))

    def _find_processes(self):
        # type: () -> Set[listeners.Socket]
        """Return the service's sockets. Of several servers on a host, the one that serves the URL counts."""
        running = [(one, listeners.sockets_of(one["pid"])) for one in runtime().processes(os.path.basename(self.params["program"]))]
        own = [pair for pair in running if not self.probe or any(one.port == self.probe.port for one in pair[1])] or running
        self.processes = [process for process, _sockets in own]
        helpers = [listeners.sockets_of(one["pid"]) for name in self.helpers for one in runtime().processes(name)]
        return {one for sockets in [pair[1] for pair in own] + helpers for one in sockets}

    def _listeners(self, sockets, found):
        # type: (Set[listeners.Socket], Dict[str, Any]) -> Dict[str, Any]
        if not sockets:
            raise FleetError("No process {0} with a listening socket was found".format(os.path.basename(self.params["program"])))
        ports = self.tls_ports(found)
        texts = list(found.get("settings", {}).values()) + [procfs.read_text(path) for path in self.config_files()]
        configured = set(ports).union(int(number) for text in texts for number in re.findall(r"\b\d{4,5}\b", text))
        handshakes = {one.port: listeners.handshake(one) for one in sorted(sockets) if one.protocol == "TCP" and one.port in ports}
        tls = {listeners.name_of("TCP", port): handshake for port, handshake in handshakes.items() if handshake}
        return {"listeners": listeners.by_name(sockets, configured), "tls": tls}

    def _anonymous(self):
        # type: () -> Dict[str, Any]
        path = "/" + "".join(self.params["url"].split("/", 3)[3:])
        return {"anonymous": {"GET " + path: rule.REFUSED if self.status("GET", path) in (401, 403) else rule.ALLOWED}}

    def status(self, method, path):
        # type: (str, str) -> int
        """Return the HTTP status of a request without credentials or body."""
        try:
            connection = self.probe.connection(self.params["timeout"])
            try:
                connection.request(
                    method, path, headers={"Connection": "close", "Content-Length": "0", "User-Agent": USER_AGENT}
                )
                return int(connection.getresponse().status)
            finally:
                connection.close()
        except (EnvironmentError, HTTPException) as error:
            raise FleetError("{0} does not respond: {1}".format(self.params["url"], error), reason="unreachable")
