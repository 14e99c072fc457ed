# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds a server's Docker or Podman container, what defines it, and what a new one would lose.

No value of its environment is returned. Also in check mode, it keeps a private copy of the container's configuration
files in /run/dbfleet. It also creates and removes a container without mounts, which never starts, to learn what the
definition would create. It loads the saved image if the server is down and its own image is gone.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .. import _annotations as t  # noqa: F401
from .._container.inspection import inspect
from .._container.products import PRODUCTS

ARGUMENTS = {
    "name": {"type": "str"},  # by default the one that state_dir belongs to, or else the only one with a server
    "programs": {"type": "list", "elements": "str", "choices": sorted(PRODUCTS), "default": sorted(PRODUCTS)},
    "image": {"type": "str"},  # check that the definition can be changed to this image
    "version": {"type": "str"},  # that of image, if its tag does not show it
    "pull": {"type": "bool", "default": False},  # to compare image with a running one of its version; not in check mode
    "survey": {"type": "bool", "default": True},  # look for pending edits, and for files edited in the container
    "variables": {"type": "dict", "no_log": True},  # for Compose, with survey; by default those that an upgrade saved
    "state_dir": {"type": "path", "default": "/var/lib/dbfleet"},
    "wait": {"type": "int", "default": 0},  # seconds to wait for a running swap
}
SPEC = {"argument_spec": ARGUMENTS}  # type: dict[str, t.Any]


def execute(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    return inspect(params, check_mode)
