# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the next start of InfluxDB 2 would change, and whether it would succeed."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ... import _annotations as t  # noqa: F401
from ..._host.command import PATH
from ..._runtime.host import Limits
from ..._service import listeners, rule
from ..observe import pending
from ..server import rehearsal
from ..server import settings as v1_settings
from ..v2 import settings

START_SECONDS = 60
CLOSES = {v1_settings.METRICS: "metrics-disabled", v1_settings.PROFILE: "pprof-disabled"}
"""The setting that refuses each request without credentials."""


def differences(now, reported, configured, directory, probe):
    # type: (dict[str, t.Any], dict[str, t.Any], dict[str, str], str, t.Any) -> list[rule.Difference]
    """Return how a start with some settings would differ. reported and probe: those of the running server."""
    found = pending.setting_differences(pending.running_v2(reported, directory), configured)
    changed = [difference.name for difference in found]
    host, _colon, port = configured["http-bind-address"].rpartition(":")
    has_moved = "http-bind-address" in changed or port != str(probe.port)
    if has_moved and "listeners" in now:
        old_name = listeners.name_of("TCP", probe.port)
        running = {old_name: now["listeners"].get(old_name, "")}
        found += pending.listener_differences(running, {listeners.name_of("TCP", port): host.strip("[]") or "::"})
    found += pending.tls_differences(probe, bool(configured.get("tls-cert") and configured.get("tls-key")))
    for request, setting in sorted(CLOSES.items()):
        access = rule.REFUSED if configured.get(setting) == "true" else rule.ALLOWED
        observed = now.get("anonymous", {}).get(request)
        if setting in changed and observed not in (None, access):
            found.append(rule.Difference("anonymous", request, observed, access))
    return found


class TestServer(rehearsal.Sandbox):
    """A server with the service's settings, except those that lead to its files and its port."""

    is_up = listens = rehearsal.V2_ADDRESS

    def problem(self, environment):
        # type: (dict[str, str]) -> str
        """Start the server in the environment of the service's next start. Return why that has failed, or ""."""
        isolating = {"http-bind-address": "127.0.0.1:0", "log-level": "info", "reporting-disabled": "true"}
        for name in ("bolt-path", "sqlite-path", "engine-path", "pid-file"):
            isolating[name] = os.path.join(self.directory, name)
        variables = dict(environment, PATH=PATH, HOME=self.directory)
        configured = settings.read(self.command, environment, self)
        for name in ("tls-cert", "tls-key"):  # as absolute paths, because the working directory differs
            isolating[name] = configured.get(name, "")
        variables.update({settings.variable(name): value for name, value in isolating.items() if value})
        self.launch([], variables, Limits(START_SECONDS + rehearsal.ORPHAN_MARGIN, 0))
        try:
            if not self.wait(START_SECONDS):
                return "it was not up after {0} seconds".format(START_SECONDS)
        except rehearsal.Exited as error:
            return str(error.facts["cause"])
        return ""
