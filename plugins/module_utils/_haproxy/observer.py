# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Observes HAProxy: its listeners, TLS on each of them, and whether the statistics page needs credentials."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import glob
import os
import re

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError, problem_of
from .._evidence import finding
from .._host import procfs, restart
from .._http.ready import Probe
from .._service import listeners, rule
from .._service.observer import Observer, path_of
from . import protection, unloaded

REPLACING_OPTIONS = ("-sf", "-st")
"""After these options, a process that a reload has started names the process ids of its predecessors."""


def current_processes(processes, unit, unit_of=procfs.service_unit):
    # type: (list[dict[str, t.Any]], str, t.Callable[[int], t.Any]) -> list[dict[str, t.Any]]
    """Return the processes that no reload has replaced. If any of them belongs to the unit, return only those."""
    replaced = set()  # type: set[int]
    for process in processes:
        replaced.update(_replaced_pids(process["args"]))
    current = [process for process in processes if process["pid"] not in replaced]
    in_unit = [process for process in current if unit_of(process["pid"]) == unit]
    return in_unit or current


def _replaced_pids(arguments):
    # type: (list[str]) -> list[int]
    """Return the numbers that follow one of REPLACING_OPTIONS in a command line."""
    pids = []
    is_in_pid_list = False
    for word in arguments:
        if is_in_pid_list and word.isdigit():
            pids.append(int(word))
        else:
            is_in_pid_list = word in REPLACING_OPTIONS
    return pids


def _config_paths(arguments):
    # type: (list[str]) -> list[str]
    """Return the files and directories that follow -f in a command line."""
    return [path for option, path in zip(arguments, arguments[1:]) if option == "-f"]


def _files_in(paths):
    # type: (t.Iterable[str]) -> list[str]
    """Return the files in HAProxy's order. A directory stands for its .cfg files."""
    files = []
    for path in paths:
        if os.path.isdir(path):
            files += sorted(glob.glob(path + "/*.cfg"))
        else:
            files.append(path)
    return files


def unloaded_edits(program, pid):
    # type: (str, int) -> dict[str, list[str]]
    """Return that result of haproxy_config_info. pid is the main process of the service."""
    processes = current_processes(procfs.find(os.path.basename(program)), procfs.service_unit(pid) or "")
    if not processes:
        return {}
    # A reload starts a new worker, while the master keeps its time of start.
    newest = processes[-1]
    files = _files_in(_config_paths(newest["args"]))
    if not all(os.path.isabs(path) and os.path.isfile(path) for path in files):
        return {}
    if not any(restart.is_newer(path, newest["started"]) for path in files):
        return {}
    sections = unloaded.sections_of("\n".join(procfs.read_text(path) for path in files))
    listening = set()  # type: set[int]
    for process in processes:
        listening.update(socket.port for socket in listeners.sockets_of(process["pid"]) if socket.protocol == "TCP")
    # The option -S opens the port of the master's command line.
    listening -= {int(port) for port in re.findall(r":(\d+)", " ".join(newest["args"]))}
    return {"ports": unloaded.port_differences(sections, listening), "servers": unloaded.servers_of(sections)}


def _tls_differences(sections, now):
    # type: (list[unloaded.Section], dict[str, t.Any]) -> list[rule.Difference]
    """Return the open ports that would gain or lose TLS."""
    differences = []
    for port, will_use_tls in sorted(protection.uses_tls(sections).items()):
        name = listeners.name_of("TCP", port)
        running = now.get("tls", {}).get(name)
        if name in now["listeners"] and will_use_tls != (running in (rule.ON, rule.ALERT)):
            differences.append(rule.Difference("tls", name, running, rule.ON if will_use_tls else rule.OFF))
    return differences


class HaproxyObserver(Observer):
    """Observes the current processes of HAProxy. The option url is its statistics page."""

    def __init__(self, params, baseline):
        # type: (dict[str, t.Any], dict[str, t.Any]) -> None
        super(HaproxyObserver, self).__init__(params, baseline)
        if params["url"]:
            self.probe = Probe(params["url"], ca_path=params["ca_path"])
        self._sockets = set()  # type: set[listeners.Socket]

    def tls_ports(self, observation):
        # type: (dict[str, t.Any]) -> list[int]
        """Return every port on which HAProxy listens."""
        # The configuration cannot show which frontends use TLS, because it may have been edited since the last reload.
        return [listener.port for listener in self._sockets]

    def config_files(self):
        # type: () -> list[str]
        """Return the option config and the files that the processes name."""
        paths = set(super(HaproxyObserver, self).config_files())
        for process in self._current_processes():
            paths.update(_config_paths(process["args"]))
        return sorted(_files_in(paths))

    def _sections(self):
        # type: () -> list[unloaded.Section]
        return unloaded.sections_of("\n".join(procfs.read_text(path) for path in self.config_files()))

    def pending_differences(self, now):
        # type: (dict[str, t.Any]) -> list[rule.Difference]
        """Return how the TCP ports, their TLS and the statistics' login would change, as far as the text settles it."""
        if "listeners" not in now or not self.start_files(self.config_files()).changed():
            return []
        sections = self._sections()
        if not sections:
            raise FleetError("The edited configuration has conditions, so its ports, TLS and logins are unknown")
        return self._port_differences(sections, now) + _tls_differences(sections, now) + self._login_differences(now)

    def _port_differences(self, sections, now):
        # type: (list[unloaded.Section], dict[str, t.Any]) -> list[rule.Difference]
        differences = []
        for port, addresses in sorted(unloaded.bound_addresses(sections).items()):
            name = listeners.name_of("TCP", port)
            running = now["listeners"].get(name)
            if set(addresses) != set((running or "").split(", ")):
                differences.append(rule.Difference("listeners", name, running, ", ".join(addresses)))
        listening = {socket.port for socket in self._sockets if socket.protocol == "TCP"}
        for port in unloaded.closing_ports(sections, listening):
            name = listeners.name_of("TCP", port)
            differences.append(rule.Difference("listeners", name, now["listeners"].get(name), None))
        return differences

    def _next_statistics_page(self):
        # type: () -> t.Optional[protection.StatisticsPage]
        if not self.probe:
            return None
        return protection.statistics_page(self._sections(), self.probe.port, path_of(self.params["url"]))

    def _login_differences(self, now):
        # type: (dict[str, t.Any]) -> list[rule.Difference]
        """Return the difference if the statistics page would no longer need credentials."""
        refused = [name for name, access in now.get("anonymous", {}).items() if access == rule.REFUSED]
        if not refused:
            return []
        page = self._next_statistics_page()
        if not page:
            raise FleetError("The edited configuration shows no statistics page at the port and path of its URL")
        if page.logins or page.has_rules:
            return []
        return [rule.Difference("anonymous", name, rule.REFUSED, rule.ALLOWED) for name in refused]

    def pending_findings(self, differences):
        # type: (list[rule.Difference]) -> list[dict[str, t.Any]]
        """Return the error if the run could not read the statistics, with which it verifies the balancer."""
        if not self.start_files(self.config_files()).changed():
            return []
        page = self._next_statistics_page()
        if not page or not protection.refuses(page, self.params["username"] or "", self.params["password"] or ""):
            return []
        message = "After the restart, the statistics page would refuse the login of this run"
        remedy = (
            "keep a stats auth line for cloudant_lb_stats_user and cloudant_lb_stats_password beside the new one."
            " After the restart, change these variables, remove that line, and restart again"
        )
        return [finding("restart-locks-out", "error", message, remedy)]

    def files_read_at_start(self):
        # type: () -> list[str]
        return self.config_files() + unloaded.tls_files(self._sections())

    def _current_processes(self):
        # type: () -> list[dict[str, t.Any]]
        processes = procfs.find(os.path.basename(self.params["program"]))
        return current_processes(processes, self.service["unit"])

    def _find_processes(self):
        # type: () -> set[listeners.Socket]
        self.processes = self._current_processes()
        self._sockets = set()
        for process in self.processes:
            self._sockets.update(listeners.sockets_of(process["pid"]))
        return self._sockets

    def _anonymous(self):
        # type: () -> dict[str, t.Any]
        """Observe whether the statistics page needs credentials. If the request fails, that is only unchecked."""
        try:
            return super(HaproxyObserver, self)._anonymous()
        except FleetError as error:  # the URL is the controller's, and need not work on the node
            sentence = "Could not check whether the statistics page needs credentials: " + problem_of(error)
            return {"unchecked": [sentence]}
