# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reports what a change means for a node's configuration management, and holds its package.

recorded  saves the installed package and the service's settings as a baseline
returned  compares the node with the baseline, removes that, and applies hold

A versionlock entry that this operation wrote is moved to the installed version even without hold.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .. import _annotations as t  # noqa: F401
from .._owners import handback

ARGUMENTS = {
    "state": {"type": "str", "choices": ["recorded", "returned"], "required": True},
    "id": {"type": "str", "default": ""},
    "packages": {"type": "list", "elements": "str", "required": True},  # the first installed one counts
    "service": {"type": "str", "required": True},
    "files": {"type": "list", "elements": "str", "default": []},  # configuration outside the usual directories
    "keep": {"type": "bool", "default": False},  # keep the existing baseline, because the change is unfinished
    "hold": {"type": "bool", "default": False},
    "state_dir": {"type": "path", "default": "/var/lib/dbfleet"},
}
SPEC = {"argument_spec": ARGUMENTS}  # type: dict[str, t.Any]


def execute(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    return handback.execute(params, check_mode)
