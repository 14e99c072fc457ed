# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Where a restart keeps its records. They are apart from those of upgrades, which a rollback needs as they are.

change.json                        its entry of open, from just before the stop until the restart is verified
restart/PRODUCT/                   the baselines and snapshots, as in the backup directory of an upgrade
restart/PRODUCT/swap/before.json   exists once the server has been stopped
restart/PRODUCT-swap.json          the steps and outages, as in swap.json
restart/PRODUCT-note.json          the controller's note on fleet_restart_all, the hook and what the restart applies
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .._product_names import product_of

DIRECTORY = "restart"
SUFFIX = "_restart"


def change_id(product):
    # type: (str) -> str
    return product + SUFFIX


def is_restart(change):
    # type: (str) -> bool
    return change.endswith(SUFFIX)


def directory(state_dir, change):
    # type: (str, str) -> str
    return os.path.join(state_dir, DIRECTORY, product_of(change))


def swap_path(state_dir, change):
    # type: (str, str) -> str
    return directory(state_dir, change) + "-swap.json"


def note_path(state_dir, change):
    # type: (str, str) -> str
    return directory(state_dir, change) + "-note.json"


def has_stopped(backup_dir):
    # type: (str) -> bool
    """Return whether a directory is that of a restart which has stopped its server."""
    parent = os.path.dirname(os.path.normpath(backup_dir))
    return os.path.basename(parent) == DIRECTORY and os.path.exists(stop_marker(backup_dir))


def stop_marker(backup_dir):
    # type: (str) -> str
    return os.path.join(backup_dir, "swap", "before.json")
