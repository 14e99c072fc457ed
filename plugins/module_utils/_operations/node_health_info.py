# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that a server has stayed healthy since its last change: its version, and its crashes.

With clients, it also looks for clients that were served before the change, and are now rejected.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .. import _annotations as t  # noqa: F401
from .. import _product_names
from .._http.ready import Probe
from .._service.baseline import check_clients
from .._swap import health
from .products.selection import observer_of

CLIENTS = {
    "backup_dir": {"type": "path", "required": True},
    "period": {"type": "int", "required": True},  # seconds to look back
    "username": {"type": "str"},
    "password": {"type": "str", "no_log": True},
    "token": {"type": "str", "no_log": True},
}
ARGUMENTS = {
    "state_dir": {"type": "path", "default": "/var/lib/dbfleet"},
    "product": {"type": "str", "choices": _product_names.ALL},
    "service": {"type": "str", "default": ""},
    "ready": {"type": "dict"},  # a probe as for node_swap; without it, only crashes count
    "period": {"type": "float"},  # crashes that are older than so many seconds are accepted
    "since_restart": {"type": "bool", "default": False},  # and not since the last change of the version
    "clients": {"type": "dict", "options": CLIENTS},
}  # type: dict[str, dict[str, t.Any]]
SPEC = {"argument_spec": ARGUMENTS}  # type: dict[str, t.Any]


def execute(params, _check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    probe = Probe(**params["ready"]) if params["ready"] else None
    phases = ("restart",) if params.get("since_restart") else health.CHANGES
    product = params["product"] or ""
    result = health.check(params["state_dir"], params["service"], probe, params["period"], product, phases)
    has_failed_probe = probe and result["problem"]
    if params["clients"] and not has_failed_probe:
        result["clients"] = check_clients(params["clients"], observer_of)
    return dict(result, changed=False)
