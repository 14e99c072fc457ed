# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Returns a node's machine facts, its package, its service's setup and processes, and the state of earlier runs.

It changes nothing, and needs root to see other users' processes. Secrets in files are masked, except in state_dir.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .. import _annotations as t  # noqa: F401
from .. import _node_info as node
from .. import _product_names

PRODUCT = {
    "package": {"type": "str", "required": True},
    "program": {"type": "str", "required": True},  # the base name of the server's binary or script
    "service": {"type": "str", "required": True},
    "product": {"type": "str", "choices": _product_names.ALL},  # leave out the records of the host's other products
}  # type: dict[str, t.Any]
ARGUMENTS = dict(
    PRODUCT,
    environment_prefix={"type": "str", "default": ""},  # return the service's variables with it; empty returns none
    others={"type": "list", "elements": "dict", "options": PRODUCT, "default": []},  # much faster than separate calls
    files={"type": "list", "elements": "path", "default": []},
    state_dir={"type": "path", "default": "/var/lib/dbfleet"},
    survey={"type": "bool", "default": True},  # look for containers, and for what else manages each product
    wait={"type": "int", "default": 0},  # seconds to wait for a running swap
)
SPEC = {"argument_spec": ARGUMENTS}  # type: dict[str, t.Any]


def execute(params, _check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    facts = node.inspect_node(params, os.geteuid())
    return dict(facts, changed=False)
