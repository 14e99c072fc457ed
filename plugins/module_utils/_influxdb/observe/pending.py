# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares the configuration file of a running InfluxDB with what the server reports and does.

A restart would apply any edit that the running server has not read. The result names each reported setting that differs
from the file, with secrets masked. For 1.x, it also compares the listeners and the access without credentials. Of the
settings that 1.x does not report, it names those that decide who can connect or where points are stored, unless they
have their default or the files show that they are in use.

It cannot see an edit of another unreported setting, one back to its default, or a listener that moves to a host name.
For 2.x, it does not compare lists and tables.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, problem_of
from ..._evidence import Remark
from ..._host import procfs
from ..._host.paths import list_dir
from ..._runtime.current import runtime
from ..._service import listeners, rule
from ..._service.observer import concealed
from ..._version_rules.influxdb import REPORTS_SETTINGS
from ..formats.shard import present
from ..server import settings
from ..v2 import settings as v2_settings
from .cluster_observer import MixedClusterApi
from .observer import InfluxdbObserver

MATTERS = re.compile(
    r"shared-secret$|^\[meta\] .*auth-enabled$|^\[tls\] |^\[\[.* (database|retention-policy|templates)$"
)
"""The settings that decide who can connect and where points are stored, and that no probe shows."""
ACCESS = {
    settings.QUERY: "auth-enabled",
    settings.PING: "ping-auth-enabled",
    settings.PROFILE: "pprof-enabled or pprof-auth-enabled",
}
"""The settings behind each request without credentials."""
UNREPORTED = "the server does not report the settings that it runs with"
INDEX = "[data] index-version"
META = "[meta] dir"
CLOSED = "closed"


class _Observer(InfluxdbObserver):
    """Observes the settings of the file, and separately those that the server reports."""

    api_class = None  # type: t.Any

    def parts(self):
        # type: () -> list[tuple[str, t.Callable[[], dict[str, t.Any]]]]
        if self.params["product"] == "influxdb_meta":
            return [("configured", self._configured)]
        return [("configured", self._configured), ("anonymous", self._anonymous), ("reported", self._reported)]

    def _reported(self):
        # type: () -> dict[str, t.Any]
        api = MixedClusterApi(self.params)
        if not REPORTS_SETTINGS.applies_to(api.version):
            return {"reported": {}}
        return {"reported": settings.reported(api.query(u"SHOW DIAGNOSTICS"))}


def of_v1(params):
    # type: (dict[str, t.Any]) -> list[Remark]
    """Return what a restart of 0.10 to 1.x would change, and the settings that matter and cannot be compared."""
    observation = _Observer(params, {}).observe()
    if observation["errors"]:
        raise FleetError("; ".join(observation["errors"]))
    configured = observation["settings"]
    reported = observation.get("reported", {})

    changes = _changed_settings(reported, configured)
    changes += _changed_listeners(observation["listeners"], settings.ports(configured))
    if "anonymous" in observation:
        changes += _changed_access(observation["anonymous"], settings.access(configured))
    unknown = []
    for name in sorted(configured):
        if name not in reported and _is_in_doubt(name, configured, observation["defaults"]):
            unknown.append(name)
    if unknown:
        change = "the server does not report whether it runs with this " + ", ".join(unknown)
        changes.append(Remark(change, ["unreported|" + name for name in unknown]))
    return changes


def _is_in_doubt(name, configured, defaults):
    # type: (str, dict[str, str], dict[str, str]) -> bool
    """Return whether a setting that the server does not report matters, and may differ from the one in use."""
    host_path = runtime().layout.host_path
    value = configured[name]
    if name == INDEX:
        # The newest shard has the index that the server creates.
        shard = _newest_shard(host_path(configured["[data] dir"]))
        if not shard:
            return False
        uses_tsi = os.path.isdir(os.path.join(shard, "index"))
        return uses_tsi != (value == "tsi1")
    if name == META:
        # A meta directory that is in use has files.
        return not list_dir(host_path(value))
    if not MATTERS.search(name):
        return False
    return value not in ("", "[]", defaults.get(name))


def _newest_shard(data_dir):
    # type: (str) -> str
    """Return the directory of the shard with the highest id, or "" if there is none."""
    shards = present(data_dir)
    if not shards:
        return ""
    shards.sort(key=lambda path: int(os.path.basename(path)))
    return shards[-1]


def differences_of_v1(now, configured):
    # type: (dict[str, t.Any], dict[str, str]) -> list[rule.Difference]
    """Return how a start of 0.10 to 1.x with some settings would differ from an observation."""
    if "settings" not in now:
        return []
    differences = setting_differences(now["settings"], configured)
    is_named = META in [difference.name for difference in differences]
    if not is_named and _is_in_doubt(META, configured, {}):
        differences.append(rule.Difference("settings", META, "the one in use", configured[META]))
    if "listeners" in now:
        differences += listener_differences(now["listeners"], settings.ports(configured))
    next_access = settings.access(configured)
    for request in sorted(ACCESS):
        observed = now.get("anonymous", {}).get(request)
        if observed not in (None, next_access[request]):
            differences.append(rule.Difference("anonymous", request, observed, next_access[request]))
    return differences


def tls_differences(probe, will_use_https):
    # type: (t.Any, bool) -> list[rule.Difference]
    """Return the difference if the next start turns HTTPS on or off. probe: the one that reaches the running API."""
    uses_https = probe.url.startswith("https:")
    if uses_https == will_use_https:
        return []
    before, after = (rule.ON, rule.OFF) if uses_https else (rule.OFF, rule.ON)
    return [rule.Difference("tls", listeners.name_of("TCP", probe.port), before, after)]


def listener_differences(running, configured):
    # type: (dict[str, str], dict[str, str]) -> list[rule.Difference]
    """Return the ports that would open, close or get another address. Both arguments have the addresses by port."""
    differences = []
    for name in sorted(set(running).union(configured)):
        has_fixed_port = re.search(r"\b[1-9]\d*$", name)
        if not has_fixed_port:  # a port that the kernel chose has no setting
            continue
        old = running.get(name, "").replace("0.0.0.0", "::")
        new = configured.get(name, "").replace("0.0.0.0", "::")
        if old == new:
            continue
        is_ip_address = re.match(r"[\d.]+$|.*:", new)  # a host name is not resolved
        if not old or not new or is_ip_address:
            differences.append(rule.Difference("listeners", name, old or None, new or None))
    return differences


def _changed_listeners(running, configured):
    # type: (dict[str, str], dict[str, str]) -> list[Remark]
    changes = []
    for _kind, name, old, new in listener_differences(running, configured):
        change = "bind-address of {0}: {1} -> {2}".format(name, old or CLOSED, new or CLOSED)
        changes.append(Remark(change, ["listener|{0}|{1}".format(name, new or CLOSED)]))
    return changes


def _changed_access(running, configured):
    # type: (dict[str, str], dict[str, str]) -> list[Remark]
    """Describe the requests without credentials that would be allowed or refused, unlike now."""
    changes = []
    for request, setting in sorted(ACCESS.items()):
        if running[request] != configured[request]:
            change = "[http] {0}: {1} without credentials would be {2}".format(setting, request, configured[request])
            changes.append(Remark(change, ["access|{0}|{1}".format(request, configured[request])]))
    return changes


def of_v2(api, wanted, directory):
    # type: (t.Any, dict[str, str], str) -> list[Remark]
    """Return what a restart of 2.x with the wanted settings and this working directory would change."""
    # Early versions do not report their settings.
    try:
        reported = api.get("/api/v2/config").get("config", {})
    except FleetError as error:
        return [Remark("{0}: {1}".format(UNREPORTED, problem_of(error)), ["unreported"])]
    if not reported or set(reported).isdisjoint(wanted):
        return [Remark(UNREPORTED, ["unreported"])]
    return _changed_settings(running_v2(reported, directory), wanted)


def running_v2(reported, directory):
    # type: (dict[str, t.Any], str) -> dict[str, str]
    """Return the settings that 2.x reports as its binary would print them, given its working directory."""
    running = {}
    for name, value in reported.items():
        if value is not None and not isinstance(value, (dict, list)):
            running[name] = settings.text_of(value)
    for name in v2_settings.PATHS:
        if running.get(name):
            running[name] = os.path.normpath(os.path.join(directory, running[name]))
    return running


def setting_differences(running, configured):
    # type: (dict[str, str], dict[str, str]) -> list[rule.Difference]
    """Return the settings that both sides have, and whose values differ. Secrets are concealed."""
    old = _concealed_copy(running)
    new = _concealed_copy(configured)
    differences = []
    for name in sorted(old):
        if name in new and not settings.same(old[name], new[name]):
            differences.append(rule.Difference("settings", name, old[name], new[name]))
    return differences


def _changed_settings(running, configured):
    # type: (dict[str, str], dict[str, str]) -> list[Remark]
    changes = []
    for _kind, name, old, new in setting_differences(running, configured):
        change = "{0}: {1} -> {2}".format(name, _shown(old), _shown(new))
        changes.append(Remark(change, ["setting|{0}|{1}".format(name, _shown(new))]))
    return changes


def _concealed_copy(values):
    # type: (dict[str, str]) -> dict[str, str]
    """Return settings in which each secret is replaced by its digest."""
    return concealed({"settings": dict(values)})["settings"]


def _shown(value):
    # type: (str) -> str
    """Return a concealed value as a message shows it."""
    if value.startswith(rule.SECRET):
        return procfs.MASK
    return value or '""'
