# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares a running container with the one that its definition would create now.

The engine describes both, with the same image, so every difference comes from the definition or from the engine's
defaults, and has a name. A difference that can cost data or clients is vital, and cannot be accepted; so is any effect
on something else than the container. A few defaults of the engine are harmless. The operator decides about the rest.

It cannot see what a script would do. Then it is only known whether the script's files were edited since the start.
While the server is down, what cannot be compared is a gap and no error, so that a rollback stays possible.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError, name_list, problem_of
from .._runtime import description, published
from .._runtime.engine import (
    Engine,  # noqa: F401
    name_of,
)

Forecast = collections.namedtuple("Forecast", ["container", "side_effects"])
"""What a definition would create.

container: its description, or {} if it is not known. side_effects: what else its creation would do, as names.
"""
IMAGE = "the image"
NETWORK_OWNER = description.NETWORK + "of another container"
GONE = "one that no longer exists"
VITAL = (
    description.NAME,
    description.USER,
    description.COMMAND,
    description.ENTRY_POINT,
    description.HOST_NAME,
    description.VARIABLE,
    description.MOUNT,
    description.PORT,
    description.NETWORK,
    description.ALIASES,
    description.OPTION,
    description.FIELD + "PublishAllPorts",
    description.FIELD + "Tmpfs",
)
"""How the names of vital settings begin."""


class Differences(object):
    """The names of the differences by their weight, and what is needed to explain them."""

    def __init__(self, gap=""):
        # type: (str) -> None
        self.vital = []  # type: list[str]
        self.acceptable = []  # type: list[str]
        self.harmless = []  # type: list[str]
        self.values = {}  # type: dict[str, str]
        """Both values of a difference, unless they can be secret."""
        self.gap = gap
        """Why the containers could not be compared, or ""."""

    def add(self, name, now, then):
        # type: (str, str, str) -> None
        """Add a setting that differs, with its text in the running container and in the next one."""
        if name.startswith(VITAL):
            self.vital.append(name)
        elif description.is_harmless(name):
            self.harmless.append(name)
        else:
            self.acceptable.append(name)
        if description.is_public(name):
            self.values[name] = "{0} -> {1}".format(now or "none", then or "none")

    def texts(self, names, variables):
        # type: (list[str], dict[str, list[str]]) -> list[str]
        """Return each name with its values, and with the variables that may be behind it."""
        texts = []
        for name in names:
            details = []
            if name in self.values:
                details.append(self.values[name])
            if variables.get(name):
                details.append("depends on " + name_list(variables[name]))
            if details:
                texts.append("{0} ({1})".format(name, "; ".join(details)))
            else:
                texts.append(name)
        return texts


def compare(definition):
    # type: (t.Any) -> Differences
    """Return how a Definition's next container would differ from the present one.

    Raises FleetError if the server runs and the definition cannot create a container.
    """
    running, image = definition.container.described()
    try:
        forecast = definition.forecast(running)
    except FleetError as error:
        if definition.container.server():
            raise
        # Its image or its pod may be gone, and a rollback must still be possible.
        return Differences(gap=problem_of(error))
    differences = Differences()
    if forecast.container:
        _compare_settings(definition, running, forecast.container, image, differences)
        _compare_network_owners(definition, running, forecast.container, differences)
    elif not definition.container.server():
        differences.gap = "a script or a shell creates it, and no server runs to show whether its files were edited"
    elif not forecast.side_effects:
        differences.gap = "a script or a shell creates it. Its files were not edited since the start"
    differences.vital += forecast.side_effects
    return differences


def _compare_settings(definition, running, successor, image, differences):
    # type: (t.Any, dict[str, t.Any], dict[str, t.Any], dict[str, t.Any], Differences) -> None
    """Add the settings in which two containers of an image differ, except those that change with the image's tag."""
    now = description.settings(running)
    then = description.settings(successor)
    defaults = description.image_settings(image)
    ignored = definition.follows_image()
    for name in description.differing(now, then, defaults, defaults):
        if name not in ignored:
            differences.add(name, now.get(name, ""), then.get(name, ""))


def _compare_network_owners(definition, running, successor, differences):
    # type: (t.Any, dict[str, t.Any], dict[str, t.Any], Differences) -> None
    """Add a difference if two containers both borrow a network, as in a pod, but not from the same container."""
    if not (published.borrows_network(running) and published.borrows_network(successor)):
        return
    owner = _name_of_network_owner(definition.engine, running)
    next_owner = _name_of_network_owner(definition.engine, successor)
    if owner and owner == next_owner:
        return
    if not owner and not definition.container.server():
        # A pod ends with its containers, and a rollback must still be possible.
        differences.gap = "the container whose network it used no longer exists"
        return
    differences.add(NETWORK_OWNER, owner or GONE, next_owner or GONE)


def _name_of_network_owner(engine, container):
    # type: (Engine, dict[str, t.Any]) -> str
    """Return the name of the container whose network another one borrows, or "" if it does not exist."""
    owner = published.network_owner(engine, container)
    if owner is container:
        return ""
    return name_of(owner)


def require_as_planned(definition):
    # type: (t.Any) -> None
    """Raise FleetError for a vital difference, or for an acceptable one that is new since preflight, hours ago."""
    differences = compare(definition)
    expected = definition.container.selection.get("expected", ())
    names = differences.vital + [name for name in differences.acceptable if name not in expected]
    if names:
        listed = name_list(differences.texts(names, variables={}))
        problem = "The definition would now create another container, with differences in " + listed
        remedy = "make it match the container, or apply it with the running image"
        raise FleetError(problem, remedy=remedy, reason="container-pending")
