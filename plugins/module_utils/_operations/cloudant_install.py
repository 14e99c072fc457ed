# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Upgrades Cloudant Local on a node that is out of service. The data stays in place, and there is no rollback.

A database node (kind db) keeps its users, cookie, uuid, quorum and secret, and starts in maintenance mode. Its
local.ini is merged; default.ini and default.d are replaced. A load balancer (kind lb) keeps its haproxy.cfg if the new
HAProxy accepts it. A node that is both is refused. timeout is in seconds, for each command and for an earlier call
that is still running.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .. import _annotations as t  # noqa: F401
from .._cloudant_local.host import Host
from .._cloudant_local.install import ARGUMENTS, Installation

SPEC = {"argument_spec": ARGUMENTS}  # type: dict[str, t.Any]


def execute(options, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    """Bring the Cloudant Local installation into the requested state."""
    host = Host(options["state_dir"], options["timeout"])
    return Installation(options, host).ensure(check_mode)
