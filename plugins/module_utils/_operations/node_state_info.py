# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reports a node's unfinished changes, staged packages, and the disk space of its backups and snapshots.

It changes nothing, and can run during an upgrade. With verification-partial in accept, a partly verified change counts
as finished.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .. import _annotations as t  # noqa: F401
from .. import _product_names
from .._cleanup.summary import summarize

ARGUMENTS = {
    "state_dir": {"type": "path", "default": "/var/lib/dbfleet"},
    "product": {"type": "str", "choices": _product_names.ALL},
    "accept": {"type": "list", "elements": "str", "default": []},
}
SPEC = {"argument_spec": ARGUMENTS}  # type: dict[str, t.Any]


def execute(params, _check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    return summarize(params["state_dir"], params["accept"], params["product"] or "")
