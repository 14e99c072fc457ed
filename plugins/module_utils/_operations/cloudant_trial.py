# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lets an older CouchDB read a clone of the node's databases.

Check mode starts nothing. It reports what the files' headers show, and whether the node has the resources for a trial.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .. import _annotations as t  # noqa: F401
from .._couchdb.backup.downgrade_trial import trial

ARGUMENTS = {
    "version": {"type": "str", "required": True},  # the one to try
    "running": {"type": "str", "required": True},
    "package": {"type": "path"},  # not needed in check mode
    "package_bytes": {"type": "int", "default": 0},  # unpacked
    "etc_dir": {"type": "path", "default": "/opt/couchdb/etc"},
    "state_dir": {"type": "path", "default": "/var/lib/dbfleet"},
}
SPEC = {"argument_spec": ARGUMENTS}  # type: dict[str, t.Any]


def execute(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    return dict(trial(params, check_mode), changed=False)
