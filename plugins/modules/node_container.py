#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: node_container
short_description: (internal) Find and describe the container of a server
version_added: 0.3.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Finds the Docker or Podman container, what defines it, and what a new one would lose. No value of its environment is returned.
  - Keeps a private copy of the container's configuration files in C(/run/dbfleet), also in check mode.
  - Creates and removes a container without mounts, which never starts, to learn what the definition would create; also in check mode.
  - Loads the saved image if the server is down and its own image is gone.
extends_documentation_fragment:
  - dbfleet.upgrade.node
  - dbfleet.upgrade.node.state_dir
options:
  name:
    description: The container. By default, the one that the state directory belongs to, or else the only one with a server.
    type: str
  programs:
    description: The servers to look for.
    type: list
    elements: str
    choices: [beam.smp, influxd]
    default: [beam.smp, influxd]
  image:
    description: Check that the definition can be changed to this image.
    type: str
  version:
    description: The version of O(image), if its tag does not show it.
    type: str
    version_added: 0.4.0
  pull:
    description:
      - Whether to pull O(image) if the server already runs its version, so that the two images can be compared.
      - Nothing is pulled in check mode, or if O(image) names the running image on the node.
    type: bool
    default: false
    version_added: 0.4.0
  survey:
    description: Whether to look for pending edits, and for files that were edited in the container.
    type: bool
    default: true
  variables:
    description:
      - The variables that the project's start script gives Compose. They are kept in C(/run/dbfleet) for the other modules.
      - By default, those that an upgrade has saved apply. This option has an effect only with O(survey).
    type: dict
    version_added: 0.4.0
  wait:
    description: Seconds to wait for a running swap.
    type: int
    default: 0
attributes:
  check_mode:
    support: full
    description: The server and its definition are not changed.
  diff_mode:
    support: none
    description: There is no change to show.
"""

EXAMPLES = r"""
- name: Describe the container
  dbfleet.upgrade.node_container:
    name: influxdb
"""

RETURN = r"""
selection:
  description: As Base64-encoded JSON in the variable C(DBFLEET_CONTAINER), it directs the other modules to this container.
  returned: success
  type: dict
running:
  description: The version of the container's image.
  returned: success
  type: str
reference:
  description: The image that the definition names.
  returned: success
  type: str
obstacle:
  description: Why the definition cannot be changed, or empty.
  returned: success
  type: str
edits:
  description: The files that O(image) would change.
  returned: success
  type: list
unsaved_bytes:
  description: The space in the state directory that the running image needs before O(image) replaces it.
  returned: success
  type: int
pending:
  description: The differences of a new container that can cost data or clients, such as its mounts, ports, networks and variables.
  returned: success
  type: list
pending_others:
  description: Its other differences, such as limits and labels.
  returned: success
  type: list
pending_defaults:
  description: Its differences that no client notices, such as log options.
  returned: success
  type: list
  version_added: 0.4.0
pending_variables:
  description: The variables of Compose on which RV(pending) and RV(pending_others) depend.
  returned: success
  type: list
  version_added: 0.4.0
not_compared:
  description: Why a new container could not be compared, or empty.
  returned: success
  type: str
  version_added: 0.4.0
image_variables:
  description: The variables of Compose on which RV(reference) depends.
  returned: success
  type: list
  version_added: 0.4.0
edited:
  description: The configuration files that were edited inside the container.
  returned: success
  type: list
changing:
  description: Whether a new container would have another Erlang C(name) and C(cookie).
  returned: success
  type: dict
health:
  description: The engine's verdict, V(healthy), V(unhealthy) or V(starting). Empty without a health check.
  returned: success
  type: str
  version_added: 0.4.0
moving_ports:
  description: The host's ports that the engine chose, and that a new container may not keep, by the container's port.
  returned: success
  type: dict
  version_added: 0.4.0
moving_address:
  description: The C(networks) on which a new container gets another IP address, and the C(neighbors) that would keep using the old one.
  returned: success
  type: dict
  version_added: 0.4.0
stranded_udp_ports:
  description: The host's UDP ports whose present senders would not reach a new container.
  returned: success
  type: list
  version_added: 0.4.0
dependents:
  description: The containers that are tied to this one's id.
  returned: success
  type: list
ports:
  description: The published TCP ports, by the container's.
  returned: success
  type: dict
address:
  description: The container's address, if the usual port of the API is not published.
  returned: success
  type: str
account:
  description: The server's uid and gid.
  returned: success
  type: list
command:
  description: The words before a command that is to run in the container's image.
  returned: success
  type: list
program:
  description: The server of the container that was found.
  returned: if that server is not running
  type: str
reason:
  description: The id of the finding.
  returned: failure
  type: str
"""

from ..module_utils._container.inspection import inspect
from ..module_utils._container.products import PRODUCTS
from ..module_utils._errors import run_module

ARGUMENTS = {
    "name": {"type": "str"},
    "programs": {"type": "list", "elements": "str", "choices": sorted(PRODUCTS), "default": sorted(PRODUCTS)},
    "image": {"type": "str"},
    "version": {"type": "str"},
    "pull": {"type": "bool", "default": False},
    "survey": {"type": "bool", "default": True},
    "variables": {"type": "dict", "no_log": True},
    "state_dir": {"type": "path", "default": "/var/lib/dbfleet"},
    "wait": {"type": "int", "default": 0},
}

if __name__ == "__main__":
    run_module(inspect, ARGUMENTS)
