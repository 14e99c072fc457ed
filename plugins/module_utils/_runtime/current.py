# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Selects the runtime of a module's server: the host, or the container that a step passes in DBFLEET_CONTAINER.

In both cases, options and results have the host's paths, so that hard links work.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import base64
import contextlib
import json
import os

from .. import _annotations as t  # noqa: F401
from .._host.store import native
from .host import Host

VARIABLE = "DBFLEET_CONTAINER"
"""The result selection of node_container. Steps pass it to every call that runs on the node."""
_runtimes = {"": Host()}  # type: dict[str, Host]
"""By the value of VARIABLE."""


def encode(selection):
    # type: (t.Any) -> str
    """Return the value of VARIABLE for a selection, or "" for the host."""
    if not selection:
        return ""
    # Ansible would turn plain JSON into a dictionary.
    return base64.b64encode(json.dumps(selection).encode("ascii")).decode("ascii")


def runtime():
    # type: () -> Host
    """Return the container that VARIABLE selects, or else the host. The same selection gives the same object."""
    encoded = os.environ.get(VARIABLE, "")
    if encoded not in _runtimes:
        from .container import Container  # other nodes do not compile it

        selection = json.loads(base64.b64decode(encoded).decode("ascii"))
        _runtimes[encoded] = Container(native(selection))
    return _runtimes[encoded]


@contextlib.contextmanager
def selected(selection):
    # type: (t.Any) -> t.Iterator[None]
    """Select a container for a while, in a module that works on several servers."""
    former = os.environ.get(VARIABLE, "")
    os.environ[VARIABLE] = encode(selection)
    try:
        yield
    finally:
        os.environ[VARIABLE] = former
