# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Returns what another call of node_swap would, for a swap that this run has started.

A swap that was killed needs node_swap itself, which resumes it. The result is then only needs_module.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import time

from .. import _annotations as t  # noqa: F401
from .._swap.following import follow, unless_failed
from .._swap.journal import store_of

ARGUMENTS = {
    "state_dir": {"type": "path", "default": "/var/lib/dbfleet"},
    "id": {"type": "str", "required": True},
    "run": {"type": "str", "required": True},
    "wait": {"type": "float", "default": 20},
    "secrets": {"type": "list", "elements": "str", "default": [], "no_log": True},  # to be masked in the result
}
SPEC = {"argument_spec": ARGUMENTS}  # type: dict[str, t.Any]


def execute(params, _check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    store = store_of(params["state_dir"], params["id"])
    was_running = not store.lock.is_free()
    result = follow(store, params["run"], params["wait"], time.sleep)
    if result and (was_running or result["finished"]):
        return unless_failed(result)
    return {"changed": False, "needs_module": True}
