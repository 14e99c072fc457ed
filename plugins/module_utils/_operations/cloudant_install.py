# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Implements the module cloudant_install, which documents it."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .._cloudant_local.host import Host
from .._cloudant_local.install import ARGUMENTS, Installation
from .._typing import Any, Dict  # noqa: F401

SPEC = {"argument_spec": ARGUMENTS}  # type: Dict[str, Any]


def execute(options, check_mode):
    # type: (Dict[str, Any], bool) -> Dict[str, Any]
    """Bring the Cloudant Local installation into the requested state."""
    host = Host(options["state_dir"], options["timeout"])
    return Installation(options, host).ensure(check_mode)
