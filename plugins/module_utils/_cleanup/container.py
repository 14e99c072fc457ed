# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a cleanup must know about the container that a state directory belongs to."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os

from .._container import start_variables
from .._container.definitions import definition_of
from .._container.manager import defined_version
from .._errors import FleetError
from .._host import run_state
from .._host.binding import Binding
from .._host.files import remove_entry
from .._runtime import view
from .._runtime.container import Container
from .._runtime.engine import pid_of

ContainerState = collections.namedtuple("ContainerState", ["version", "is_down", "has_crashed"])
"""version: the one that the definition of a running container names, or "" if that is unknown."""

NO_CONTAINER = ContainerState(version="", is_down=False, has_crashed=False)
DOWN = ContainerState(version="", is_down=True, has_crashed=False)


def state(state_dir, product):
    # type: (str, str) -> ContainerState
    """Return the state of a product's container. One that the engine cannot inspect counts as down."""
    binding = Binding(state_dir, product).read()
    if not binding:
        return NO_CONTAINER
    container = Container(binding)
    try:
        described = container.inspect()
    except FleetError:
        return DOWN
    if not described or not pid_of(described):
        return DOWN
    try:
        version = defined_version(definition_of(container))
    except FleetError:
        version = ""
    # The engine counts only the restarts that nobody has asked for.
    return ContainerState(version, is_down=False, has_crashed=bool(described.get("RestartCount")))


def remove_view(state_dir, product):
    # type: (str, str) -> None
    """Remove the host's view of the configuration of a product's container, and the file with its start variables."""
    name = run_state.container(state_dir, product)
    if not name:
        return
    directory = os.path.join(view.DIRECTORY, name)
    remove_entry(directory)
    remove_entry(start_variables.run_file(directory))
