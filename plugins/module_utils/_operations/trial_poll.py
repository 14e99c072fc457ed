# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Returns what another call of influxdb_trial would, for a trial that has started.

A trial that was killed or replaced needs influxdb_trial itself. The result is then only needs_module.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .. import _annotations as t  # noqa: F401
from .._influxdb.trial.files import Files
from .._influxdb.trial.following import follow

ARGUMENTS = {
    "state_dir": {"type": "path", "default": "/var/lib/dbfleet"},
    "run_id": {"type": "str", "required": True},
    "interval": {"type": "float", "required": True},
    "secrets": {"type": "list", "elements": "str", "default": [], "no_log": True},  # to be masked in the result
}
SPEC = {"argument_spec": ARGUMENTS}  # type: dict[str, t.Any]


def execute(params, _check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    files = Files(params["state_dir"])
    is_ours = files.lock.holder().get("run_id") == params["run_id"]
    result = follow(files, params["interval"]) if is_ours else None
    return result or {"changed": False, "needs_module": True}
