# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Implements the module node_info, which documents it."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .. import _node_info as node
from .. import _product_names
from .._typing import Any, Dict  # noqa: F401

PRODUCT = {
    "package": {"type": "str", "required": True},
    "program": {"type": "str", "required": True},
    "service": {"type": "str", "required": True},
    "product": {"type": "str", "choices": _product_names.ALL},
}  # type: Dict[str, Any]
ARGUMENTS = dict(
    PRODUCT,
    environment_prefix={"type": "str", "default": ""},
    others={"type": "list", "elements": "dict", "options": PRODUCT, "default": []},
    files={"type": "list", "elements": "path", "default": []},
    state_dir={"type": "path", "default": "/var/lib/dbfleet"},
    survey={"type": "bool", "default": True},
    wait={"type": "int", "default": 0},
)
SPEC = {"argument_spec": ARGUMENTS}  # type: Dict[str, Any]


def execute(params, _check_mode):
    # type: (Dict[str, Any], bool) -> Dict[str, Any]
    facts = node.inspect_node(params, os.geteuid())
    return dict(facts, changed=False)
