# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads a container's health check, and the engine's verdict on it, from the descriptions of Docker and Podman.

The command of a check and its output can hold secrets. Neither belongs on a command line of the host, nor in a result.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from .. import _annotations as t  # noqa: F401

HEALTHY = "healthy"
UNHEALTHY = "unhealthy"
STARTING = "starting"
NANOSECONDS = 1e9
DEFAULT_SECONDS = 30.0
"""Both engines' interval and timeout if a check does not state them."""
DEFAULT_RETRIES = 3
DEFAULT_SHELL = ["/bin/sh", "-c"]

Check = collections.namedtuple("Check", ["argv", "timeout", "interval", "start_period", "retries"])
"""Times are in seconds. The engine runs argv with the container's user, variables and working directory. 0 passes."""


def check_of(described):
    # type: (dict[str, t.Any]) -> t.Optional[Check]
    """Return the health check of a container or an image, or None. A container's description includes its image's."""
    return _check(_fields(described), described["Config"].get("Shell"))


def successor_check(container, image, new_image):
    # type: (dict[str, t.Any], dict[str, t.Any], dict[str, t.Any]) -> t.Optional[Check]
    """Return the check that a container would have with another image: its own fields, and else the new image's."""
    inherited = _fields(image)
    fields = _fields(new_image)
    for name, value in _fields(container).items():
        if value != inherited.get(name):
            fields[name] = value
    return _check(fields, new_image["Config"].get("Shell"))


def patience(check, longest):
    # type: (Check, float) -> float
    """Return the seconds after a start in which the engine would tolerate failures, but at most longest."""
    return float(min(check.start_period + check.retries * check.interval, longest))


def engine_status(container):
    # type: (dict[str, t.Any]) -> str
    """Return HEALTHY, UNHEALTHY or STARTING; or "" if the container has no check or does not run."""
    state = container.get("State") or {}
    if not state.get("Running") or not check_of(container):
        return ""
    health = state.get("Health") or state.get("Healthcheck") or {}  # the second is Podman 3's
    return str(health.get("Status") or "")


def _fields(described):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    """Return the fields that a description states. Podman has those of an image beside its Config."""
    fields = described["Config"].get("Healthcheck") or described.get("Healthcheck") or {}
    return {name: value for name, value in fields.items() if value}


def _check(fields, shell):
    # type: (dict[str, t.Any], t.Optional[list[str]]) -> t.Optional[Check]
    """Return the check that some fields give with the engines' defaults, or None if they have no command."""
    argv = _argv(fields.get("Test") or ["NONE"], shell or DEFAULT_SHELL)
    if not argv:
        return None
    return Check(
        argv=argv,
        timeout=fields.get("Timeout", 0) / NANOSECONDS or DEFAULT_SECONDS,
        interval=fields.get("Interval", 0) / NANOSECONDS or DEFAULT_SECONDS,
        start_period=fields.get("StartPeriod", 0) / NANOSECONDS,
        retries=fields.get("Retries", DEFAULT_RETRIES),
    )


def _argv(test, shell):
    # type: (list[str], list[str]) -> list[str]
    """Return the command of a check's field Test; [] if it turns the check off."""
    form = test[0].upper()
    words = test[1:]
    if form in ("", "NONE"):
        return []
    if form == "CMD":
        return words
    if form == "CMD-SHELL":
        return shell + [" ".join(words)]
    return test  # Podman also takes a bare command
