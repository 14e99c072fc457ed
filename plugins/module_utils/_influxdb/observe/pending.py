# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares the configuration file of a running InfluxDB with what the server reports and does."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import glob
import os
import re

from ..._errors import FleetError, problem_of
from ..._host import procfs
from ..._host.paths import list_dir
from ..._runtime.current import runtime
from ..._service import rule
from ..._service.observer import concealed
from ..server import settings
from ..v2 import settings as v2_settings
from .cluster_observer import MixedClusterApi
from .observer import InfluxdbObserver

try:
    from typing import Any, Callable, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

MATTERS = re.compile(
    r"shared-secret$|^\[meta\] .*auth-enabled$|^\[tls\] |^\[\[.* (database|retention-policy|templates)$"
)
"""The settings that decide who can connect and where points are stored, and that no probe shows."""
ACCESS = {
    settings.QUERY: "auth-enabled",
    settings.PING: "ping-auth-enabled",
    settings.PROFILE: "pprof-enabled or pprof-auth-enabled",
}
UNREPORTED = "the server does not report the settings that it runs with"
INDEX, META = "[data] index-version", "[meta] dir"


class _Observer(InfluxdbObserver):
    """Observes the settings of the file, and separately those that the server reports."""

    api_class = None  # type: Any

    def parts(self):
        # type: () -> List[Callable[[], Dict[str, Any]]]
        if self.params["product"] == "influxdb_meta":
            return [self._configured]
        return [self._configured, self._anonymous, self._reported]

    def _reported(self):
        # type: () -> Dict[str, Any]
        api = MixedClusterApi(self.params)
        return {"reported": settings.reported(api.query(u"SHOW DIAGNOSTICS")) if api.version >= [1, 3] else {}}


def of_v1(params):
    # type: (Dict[str, Any]) -> List[str]
    """Return what a restart of 0.10 to 1.x would change, and the settings that matter and cannot be compared."""
    seen = _Observer(params, {}).observe()
    if seen["errors"]:
        raise FleetError("; ".join(seen["errors"]))
    wanted, reported = seen["settings"], seen.get("reported", {})
    changes = _changed(reported, wanted) + _ports(seen["listeners"], settings.ports(wanted))
    access = settings.access(wanted)
    for request in sorted(ACCESS):
        if "anonymous" in seen and seen["anonymous"][request] != access[request]:
            changes.append(
                "[http] {0}: {1} without credentials would be {2}".format(ACCESS[request], request, access[request])
            )
    unknown = [name for name in sorted(wanted) if name not in reported and _is_in_doubt(name, wanted, seen["defaults"])]
    if unknown:
        changes.append("the server does not report whether it runs with this " + ", ".join(unknown))
    return changes


def _is_in_doubt(name, wanted, defaults):
    # type: (str, Dict[str, str], Dict[str, str]) -> bool
    """The newest shard has the index that the server creates, and a meta directory that is in use has files."""
    on_host = runtime().layout.host_path
    if name == INDEX:
        paths = glob.glob(os.path.join(on_host(wanted["[data] dir"]), "*", "*", "*"))
        shards = [path for path in paths if re.search(r"(?<!/_series)/\d+$", path)]
        newest = sorted(shards, key=lambda path: int(os.path.basename(path)))[-1:]
        return any(os.path.isdir(os.path.join(path, "index")) != (wanted[name] == "tsi1") for path in newest)
    if name == META:
        return not list_dir(on_host(wanted[name]))
    return bool(MATTERS.search(name)) and wanted[name] not in ("", "[]", defaults.get(name))


def _ports(now, then):
    # type: (Dict[str, str], Dict[str, str]) -> List[str]
    """A host name is not resolved, and a port that the kernel chose has no setting."""
    found = []
    for name in sorted(one for one in set(now).union(then) if re.search(r"\b[1-9]\d*$", one)):
        old, new = (side.get(name, "closed").replace("0.0.0.0", "::") for side in (now, then))
        if old != new and ("closed" in (old, new) or re.match(r"[\d.]+$|.*:", new)):
            found.append("bind-address of {0}: {1} -> {2}".format(name, old, new))
    return found


def of_v2(api, wanted, directory):
    # type: (Any, Dict[str, str], str) -> List[str]
    """Return what a restart of 2.x with these settings and this working directory would change. Early versions do not report theirs."""
    try:
        reported = api.get("/api/v2/config").get("config", {})
    except FleetError as error:
        return ["{0}: {1}".format(UNREPORTED, problem_of(error))]
    if not set(reported or ()).intersection(wanted):
        return [UNREPORTED]
    texts = {
        name: settings.text_of(value)
        for name, value in reported.items()
        if value is not None and not isinstance(value, (dict, list))
    }
    paths = {
        name: os.path.normpath(os.path.join(directory, texts[name])) for name in v2_settings.PATHS if texts.get(name)
    }
    return _changed(dict(texts, **paths), wanted)


def _changed(now, then):
    # type: (Dict[str, str], Dict[str, str]) -> List[str]
    now, then = (concealed({"settings": dict(side)})["settings"] for side in (now, then))
    names = [name for name in sorted(now) if name in then and not settings.same(now[name], then[name])]
    return ["{0}: {1} -> {2}".format(name, _shown(now[name]), _shown(then[name])) for name in names]


def _shown(value):
    # type: (str) -> str
    return procfs.MASK if value.startswith(rule.SECRET) else value or '""'
