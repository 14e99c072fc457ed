# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds out whether an upgraded service on the host is stopped, has crashed or hangs. Read-only.

The change's backup names the service and its URL. Up to 0.7.0 it has only the service's files, so a hang is not seen.
Any response counts, and so does another port: the operator may have changed logins, TLS or the address since.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re

from .. import _annotations as t  # noqa: F401
from .._host import procfs
from .._host.binding import Binding
from .._host.job import finish, monotonic
from .._host.service import manager
from .._host.store import read_json
from .._http.ready import Probe
from .._runtime.current import selected
from .._swap import health

_SERVICE_FILE = re.compile(r".*/([^/@]+)\.service$|/etc/(?:rc\.d/)?init\.d/([^/]+)$")


def problem(state_dir, product, backup, run):
    # type: (str, str, str, t.Callable[[list[str]], t.Any]) -> str
    """Return what is wrong with the server that a change has upgraded, or ""."""
    before = read_json(os.path.join(backup, "swap", "before.json"))
    server = before.get("server", {})
    name = server.get("service") or _name_in_files(before)
    if not name:  # no swap has made the change
        return ""
    state = manager(name, launch=lambda _argv: None, finish=finish, run=run).state()
    if not state.running:
        return "The service {0} is not running".format(name)
    if health.check(state_dir, name, None, product=product)["crashes"]:
        return "The service {0} has crashed since its upgrade".format(name)
    if server.get("url") and _is_silent(Probe(server["url"]), state.pid):
        return "The service {0} does not respond at {1}".format(name, server["url"])
    return ""


def problem_of_container(state_dir, product, backup):
    # type: (str, str, str) -> str
    """Return how the server in a running container hangs, or ""."""
    url = read_json(os.path.join(backup, "swap", "before.json")).get("server", {}).get("url")
    if not url:
        return ""
    with selected(Binding(state_dir, product).read()):
        began = monotonic()
        has_responded = Probe(url).request(health.PATIENCE).status
    if has_responded or monotonic() - began < health.PATIENCE:  # a refused connection may mean another port
        return ""
    return "The container's server does not respond at {0}".format(url)


def _name_in_files(before):
    # type: (dict[str, t.Any]) -> str
    for entry in before.get("service", ()):
        match = _SERVICE_FILE.match(entry["dest"])
        if match:
            return str(match.group(1) or match.group(2))
    return ""


def _is_silent(probe, pid):
    # type: (Probe, int) -> bool
    began = monotonic()
    if probe.request(health.PATIENCE).status:
        return False
    has_timed_out = monotonic() - began >= health.PATIENCE
    return has_timed_out or not (procfs.serving(probe.port) or _listens(pid))


def _listens(pid):
    # type: (int) -> bool
    opened = procfs.try_inspect(pid, "fd", procfs.descriptors) or {}
    return not set(procfs.listeners()).isdisjoint(opened.values())
