# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Observes a server's container from outside, for the kinds container, published, reachable and health of rule.py.

The product's observer sees the server from within its network namespace, where it can look the same although no client
reaches it. This part adds what the engine shows and does. No edit of a configuration file excuses a difference in
these kinds.

An observation also gets two pieces of evidence:

    image            the settings that the container has from its image, in the form of the kind container
    stable_ports     the kind published, without the numbers of the host ports that the engine chose

A setting that can be secret is stored as a digest. The health check's output is never read.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import time

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError, problem_of
from .._host.command import TIMED_OUT
from .._runtime import description, health, published
from .._runtime.engine import pid_of
from .._runtime.health_run import run_check
from . import reachability, rule
from .observer import (
    Observer,  # noqa: F401
    digest,
)
from .rule import Announcement, Observation  # noqa: F401

PING_PATHS = {"influxd": "/ping", "beam.smp": "/"}
"""By the server's program, the path of a cheap GET."""
LONGEST_HEALTH_WAIT = 120.0
"""The most seconds after the server's start in which a failing health check is repeated."""
HEALTH_PAUSE = 2.0
ADDRESS = "the IP address on "
"""Followed by a network, the name of an item of the kind container."""
EXIT_CODES = {TIMED_OUT: "it times out", 126: "its command cannot be executed", 127: "its command is not found"}


class ContainerObserver(object):
    """Adds a container's kinds to the observations of a product's Observer. container is the runtime."""

    def __init__(self, container, observer):
        # type: (t.Any, Observer) -> None
        self._container = container
        self._observer = observer
        self._check = None  # type: t.Optional[health.Check]
        self._has_passed = False

    def add_to(self, observation):
        # type: (Observation) -> None
        """Add the container's kinds to the product's observation. Those that cannot be observed add an error."""
        try:
            described, image = self._container.described()
            if not pid_of(described):
                raise FleetError("The container {0} does not run".format(self._container.name))
            observation["container"] = _concealed(description.settings(described))
            observation["container"].update(self._moving_addresses(described))
            observation["image"] = _concealed(description.image_settings(image))
            observation.update(self._network(described))
            if self._observer.is_in_service():
                observation["health"] = self._health(described)
            else:
                observation["health"] = {rule.HEALTH_CHECK: rule.POSTPONED}
        except FleetError as error:
            observation["errors"].append(problem_of(error))
            observation["failed_parts"] = observation.get("failed_parts", []) + ["container"]

    def _moving_addresses(self, described):
        # type: (dict[str, t.Any]) -> dict[str, str]
        """Return the addresses whose change preflight has announced, so that the report has the new ones."""
        networks = described["NetworkSettings"].get("Networks") or {}
        moving = set(self._container.selection.get("moving_networks", ())).intersection(networks)
        return {ADDRESS + network: networks[network]["IPAddress"] for network in moving}

    def _network(self, described):
        # type: (dict[str, t.Any]) -> dict[str, t.Any]
        """Return the kinds published and reachable, and the evidence stable_ports."""
        engine = self._container.engine
        selection = self._container.selection
        owner = published.network_owner(engine, described)
        bindings = published.bindings(engine, owner, selection.get("files", ()))
        observed = {"published": _by_port(bindings), "stable_ports": _by_port(bindings, without_chosen=True)}
        if owner["HostConfig"]["NetworkMode"] == "host":  # the listeners are then the host's
            observed["published"] = {"every port": rule.HOST_NETWORK}
        probe = self._observer.probe
        if probe:
            uses_tls = probe.url.startswith("https:")
            api = reachability.Api(probe.port, PING_PATHS[selection["program"]], uses_tls)
            observed["reachable"] = reachability.through_host(api, bindings)
            observed["reachable"].update(reachability.on_networks(api, engine.name, owner))
        return observed

    def _health(self, described):
        # type: (dict[str, t.Any]) -> dict[str, str]
        """Return the kind health. Fail if a check that passed before the change can no longer be run."""
        self._check = health.check_of(described)
        if not self._check:
            return {}
        status = health.engine_status(described)
        result = self._run_check(status)
        # A check that fails by chance before the change would excuse every failure after it.
        if result != rule.PASSES and status == health.HEALTHY:
            result = self._run_check(status)
        if result == rule.UNKNOWN and self._passed_in_baseline():
            raise FleetError("{0} cannot run the health check in the container".format(self._container.engine.name))
        return {rule.HEALTH_CHECK: result}

    def _passed_in_baseline(self):
        # type: () -> bool
        return self._observer.baseline.get("health", {}).get(rule.HEALTH_CHECK) == rule.PASSES

    def _run_check(self, engine_status):
        # type: (str) -> str
        """Return the check's result. A check that has passed once is not run again."""
        if self._has_passed:
            return rule.PASSES
        exit_code = run_check(self._container.engine, self._container.name, self._check)
        if exit_code is None:  # the engine cannot run a command in the container, so its own verdict counts
            result = _engines_verdict(engine_status)
        elif exit_code == 0:
            result = rule.PASSES
        else:
            result = rule.CHECK_FAILS + EXIT_CODES.get(exit_code, "exit code {0}".format(exit_code))
        self._has_passed = result == rule.PASSES
        return result

    def await_health(self, clock=time.time, sleep=time.sleep):
        # type: (t.Callable[[], float], t.Callable[[float], t.Any]) -> bool
        """Repeat a failing check while the engine would tolerate it after the start. Return whether it has passed."""
        server = self._container.server()
        if not (self._check and server):
            return False
        deadline = server.started + health.patience(self._check, LONGEST_HEALTH_WAIT)
        while not self._has_passed and clock() < deadline:
            sleep(HEALTH_PAUSE)
            self._run_check(engine_status="")
        return self._has_passed

    def announcements(self):
        # type: () -> list[Announcement]
        """Return the announcements for the settings that preflight has named."""
        announced = []
        for name in self._container.selection.get("expected", ()):
            kind = "published" if name.startswith(description.PORT) else "container"
            announced.append({"kind": kind, "name": name})
        return announced

    def comparable(self, before, after, announced):
        # type: (Observation, Observation, list[Announcement]) -> tuple[Observation, Observation, list[Announcement]]
        """Return both observations without the differences that any new container has, and all that is announced."""
        before = dict(before)
        after = dict(after)
        announced = announced + self.announcements()
        if "container" in before and "container" in after:
            differing = description.differing(before["container"], after["container"], before["image"], after["image"])
            announced += [{"kind": "container", "name": name} for name in differing if name.startswith(ADDRESS)]
            relevant = [name for name in differing if _is_relevant(name)]
            before["container"] = _only(before["container"], relevant)
            after["container"] = _only(after["container"], relevant)
        if "published" in before and "published" in after:
            announced += _moved_ports(before, after)
        if "reachable" in before and "reachable" in after:
            # A name or an address that the container no longer has is a difference of the other two kinds.
            before["reachable"] = _only(before["reachable"], list(after["reachable"]))
        if rule.UNKNOWN in before.get("health", {}).values():
            gap = "Could not check whether the health check still passes: the engine could not run it before the change"
            before["unchecked"] = before.get("unchecked", []) + [gap]
        elif rule.UNKNOWN in after.get("health", {}).values():
            gap = "Could not check whether the health check passes: the engine could not run it after the change"
            after["unchecked"] = after.get("unchecked", []) + [gap]
        return before, after, announced


def _engines_verdict(engine_status):
    # type: (str) -> str
    """Return the result of the health check according to the engine's status."""
    if engine_status == health.HEALTHY:
        return rule.PASSES
    if engine_status == health.UNHEALTHY:
        return rule.CHECK_FAILS + "the engine reports the container as unhealthy"
    return rule.UNKNOWN


def _is_relevant(setting):
    # type: (str) -> bool
    """Return whether a difference in a setting counts for the kind container."""
    # The kind published has the ports, as they were really bound.
    return not description.is_harmless(setting) and not setting.startswith(description.PORT)


def _concealed(settings):
    # type: (dict[str, str]) -> dict[str, str]
    """Return the settings with a digest in place of each text that is not known to be public."""
    concealed = {}
    for name, text in settings.items():
        concealed[name] = text if description.is_public(name) else rule.SECRET + digest(text)
    return concealed


def _only(items, names):
    # type: (dict[str, str], list[str]) -> dict[str, str]
    return {name: items[name] for name in names if name in items}


def _by_port(bindings, without_chosen=False):
    # type: (list[published.Binding], bool) -> dict[str, str]
    """Return the host's addresses for each of the container's ports.

    without_chosen leaves out the numbers of the host ports that the engine chose.
    """
    addresses = collections.defaultdict(list)
    for binding in bindings:
        host_port = description.ANY_PORT if without_chosen and binding.is_chosen else binding.host_port
        form = "[{0}]:{1}" if ":" in binding.address else "{0}:{1}"
        addresses[description.PORT + binding.port].append(form.format(binding.address, host_port))
    return {name: ", ".join(sorted(texts)) for name, texts in addresses.items()}


def _moved_ports(before, after):
    # type: (Observation, Observation) -> list[Announcement]
    """Return the announcements for the ports that differ only in the engine's choice. Preflight warns of these."""
    names = [name for name, addresses in before["stable_ports"].items() if addresses == after["stable_ports"].get(name)]
    return [{"kind": "published", "name": name} for name in names]
