# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a cleanup must know about the container that a state directory belongs to."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .._container import start_variables
from .._container.definitions import definition_of
from .._container.discovery import BINDING
from .._container.manager import defined_version
from .._errors import FleetError
from .._host.files import remove_entry
from .._host.store import read_json
from .._runtime import view
from .._runtime.container import Container
from .._runtime.engine import pid_of

try:
    from typing import Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


def state(state_dir):
    # type: (str) -> Tuple[str, bool]
    """Return the defined version or "", and whether the container is down."""
    bound = read_json(os.path.join(state_dir, BINDING))
    if not bound:
        return "", False
    container, is_down = Container(bound), True
    try:
        is_down = not pid_of(container.inspect())
        return "" if is_down else defined_version(definition_of(container)), is_down
    except FleetError:
        return "", is_down


def remove_view(state_dir):
    # type: (str) -> None
    name = read_json(os.path.join(state_dir, BINDING)).get("name")
    if name:
        remove_entry(os.path.join(view.DIRECTORY, name))
        remove_entry(start_variables.run_file(os.path.join(view.DIRECTORY, name)))
