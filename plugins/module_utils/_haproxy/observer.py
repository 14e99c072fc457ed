# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Observes HAProxy: its listeners, TLS on each of them, and whether the statistics page needs credentials."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import glob
import itertools
import os

from .._errors import FleetError, problem_of
from .._host import procfs
from .._http.ready import Probe
from .._service import listeners
from .._service.observer import Observer

try:
    from typing import Any, Dict, List, Set  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


def current_processes(processes, unit, unit_of=procfs.service_unit):
    # type: (List[Dict[str, Any]], str, Any) -> List[Dict[str, Any]]
    """Return the processes of a unit, without the workers that a reload has replaced: their successors name them after -sf or -st."""
    replaced = set()  # type: Set[int]
    for args in [one["args"] for one in processes]:
        for index in [index for index, word in enumerate(args) if word in ("-sf", "-st")]:
            replaced.update(int(word) for word in itertools.takewhile(str.isdigit, args[index + 1 :]))
    current = [one for one in processes if one["pid"] not in replaced]
    return [one for one in current if unit_of(one["pid"]) == unit] or current


class HaproxyObserver(Observer):
    """url is the statistics page."""

    def __init__(self, params, baseline):
        # type: (Dict[str, Any], Dict[str, Any]) -> None
        super(HaproxyObserver, self).__init__(params, baseline)
        self.probe = Probe(params["url"], ca_path=params["ca_path"]) if params["url"] else None
        self._sockets = set()  # type: Set[listeners.Socket]

    def tls_ports(self, observation):
        # type: (Dict[str, Any]) -> List[int]
        """The configuration cannot show which frontends use TLS, because it may have been edited since the last reload."""
        return [one.port for one in self._sockets]

    def config_files(self):
        # type: () -> List[str]
        named = [
            path for one in self._current() for option, path in zip(one["args"], one["args"][1:]) if option == "-f"
        ]
        paths = set(super(HaproxyObserver, self).config_files() + named)
        return sorted(one for path in paths for one in (glob.glob(path + "/*.cfg") if os.path.isdir(path) else [path]))

    def _current(self):
        # type: () -> List[Dict[str, Any]]
        return current_processes(procfs.find(os.path.basename(self.params["program"])), self.service["unit"])

    def _find_processes(self):
        # type: () -> Set[listeners.Socket]
        self.processes = self._current()
        self._sockets = {one for process in self.processes for one in listeners.sockets_of(process["pid"])}
        return self._sockets

    def _anonymous(self):
        # type: () -> Dict[str, Any]
        """The URL is the controller's, and need not work on the node."""
        try:
            return super(HaproxyObserver, self)._anonymous()
        except FleetError as error:
            return {
                "unchecked": ["Could not check whether the statistics page needs credentials: " + problem_of(error)]
            }
