# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Selects the runtime of a module's server."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import base64
import json
import os

from .._host.store import native
from .host import Host

try:
    from typing import Any, Dict  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

VARIABLE = "DBFLEET_CONTAINER"
"""The result selection of node_container. Steps pass it to every module that runs on the node."""
_known = {"": Host()}  # type: Dict[str, Host]


def encode(selection):
    # type: (Any) -> str
    """Ansible would turn plain JSON into a dictionary."""
    return base64.b64encode(json.dumps(selection).encode("ascii")).decode("ascii") if selection else ""


def runtime():
    # type: () -> Host
    selection = os.environ.get(VARIABLE, "")
    if selection not in _known:
        from .container import Container  # other nodes do not compile it

        _known[selection] = Container(native(json.loads(base64.b64decode(selection).decode("ascii"))))
    return _known[selection]
