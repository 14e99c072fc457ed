# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Implements the module node_container, which documents it."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .._container.inspection import inspect
from .._container.products import PRODUCTS
from .._typing import Any, Dict  # noqa: F401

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
SPEC = {"argument_spec": ARGUMENTS}  # type: Dict[str, Any]


def execute(params, check_mode):
    # type: (Dict[str, Any], bool) -> Dict[str, Any]
    return inspect(params, check_mode)
