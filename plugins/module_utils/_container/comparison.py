# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares a running container with the one that its definition would create now.

The engine describes both, with the same image, so every difference comes from the definition or from the engine's defaults, and has a
name. A difference that can cost data or clients is vital, and cannot be accepted. The operator decides about the others.

It cannot see what a script would do. Then it is only known whether the script's files were edited since the start.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from .._errors import FleetError, name_list, problem_of
from .._runtime import description, published
from .._runtime.engine import name_of

try:
    from typing import Any, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

Forecast = collections.namedtuple("Forecast", ["container", "side_effects"])
"""container: the description of the next one, or {} if it is not known. side_effects: what else its creation would do, as names."""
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
        self.vital = []  # type: List[str]
        self.acceptable = []  # type: List[str]
        self.harmless = []  # type: List[str]
        self.values = {}  # type: Dict[str, str]
        """Both values of a difference, unless they can be secret."""
        self.gap = gap
        """Why the containers could not be compared, or ""."""

    def add(self, name, now, then):
        # type: (str, str, str) -> None
        if name.startswith(VITAL):
            self.vital.append(name)
        elif description.is_harmless(name):
            self.harmless.append(name)
        else:
            self.acceptable.append(name)
        if description.is_public(name):
            self.values[name] = "{0} -> {1}".format(now or "none", then or "none")

    def texts(self, names, variables):
        # type: (List[str], Dict[str, List[str]]) -> List[str]
        """Return each name with its values, and with the variables that may be behind it."""
        texts = []
        for name in names:
            details = [self.values.get(name)]
            if variables.get(name):
                details.append("depends on " + name_list(variables[name]))
            detail = "; ".join(filter(None, details))
            texts.append("{0} ({1})".format(name, detail) if detail else name)
        return texts


def compare(definition):
    # type: (Any) -> Differences
    """Raises FleetError if the definition of a running server cannot create a container."""
    running, image = definition.container.described()
    try:
        forecast = definition.forecast(running)
    except FleetError as error:
        if definition.container.server():
            raise
        return Differences(
            gap=problem_of(error)
        )  # its image or its pod may be gone, and a rollback must still be possible
    differences = Differences()
    if forecast.container:
        now, then = description.settings(running), description.settings(forecast.container)
        defaults = description.image_settings(image)
        ignored = definition.follows_image()
        for name in description.differing(now, then, defaults, defaults):
            if name not in ignored:
                differences.add(name, now.get(name, ""), then.get(name, ""))
        _compare_network_owners(definition, running, forecast.container, differences)
    elif not definition.container.server():
        differences.gap = "a script or a shell creates it, and no server runs to show whether its files were edited"
    elif not forecast.side_effects:
        differences.gap = "a script or a shell creates it. Its files were not edited since the start"
    differences.vital += forecast.side_effects
    return differences


def _compare_network_owners(definition, running, successor, differences):
    # type: (Any, Dict[str, Any], Dict[str, Any], Differences) -> None
    """Add a difference if two containers that use the network of another, as in a pod, do not use that of the same one."""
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
    # type: (Any, Dict[str, Any]) -> str
    """Return the name of the container whose network another one borrows, or "" if it does not exist."""
    owner = published.network_owner(engine, container)
    if owner is container:
        return ""
    return name_of(owner)


def require_as_planned(definition):
    # type: (Any) -> None
    """Raise FleetError if the definition has gained a difference since preflight, which can be hours ago."""
    differences = compare(definition)
    expected = definition.container.selection.get("expected", ())
    names = differences.vital + [name for name in differences.acceptable if name not in expected]
    if names:
        problem = "The definition would now create another container, with differences in " + name_list(
            differences.texts(names, {})
        )
        raise FleetError(
            problem,
            remedy="make it match the container, or apply it with the running image",
            reason="container-pending",
        )
