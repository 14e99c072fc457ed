# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Summarizes a node's state directory without locking or changing it."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .. import _annotations as t  # noqa: F401
from .. import _product_names
from .._host import lock, outstanding, run_state
from .._host.command import run_command
from .._host.paths import os_path
from .._host.store import read_json
from . import blockers, footprint, leftovers, removal


def summarize(state_dir, accept, product=""):
    # type: (str, list[str], str) -> dict[str, t.Any]
    """Return the result of node_state_info. space is None if it could not be measured."""
    state_dir = os.path.realpath(os_path(state_dir))
    staged = _staged_packages(state_dir)
    try:
        space = removal.usage(state_dir, product)
    except EnvironmentError:  # a concurrent run removed a file
        space = None
    unfinished = blockers.find(state_dir, accept, [product] if product else _product_names.ALL)
    current_lock = lock.read(state_dir) or {}
    if not _product_names.concerns(current_lock.get("path"), product):
        current_lock = {}
    return {
        "changed": False,
        "unfinished": unfinished,
        "lock_target": current_lock.get("target") or "",
        "left_out": outstanding.left_out(state_dir, product),
        "is_drill": run_state.is_drill(state_dir, product),
        "staged": staged,
        "space": space,
        "footprint": footprint.find(state_dir, run_command),
    }


def _staged_packages(state_dir):
    # type: (str) -> list[dict[str, t.Any]]
    """Return name and version of each file in stage/ that has a record, FILE.json."""
    packages = []
    for path in leftovers.children(os.path.join(state_dir, "stage")):
        record = read_json(path + ".json")
        if "version" in record:
            packages.append({"name": record.get("name"), "version": record["version"]})
    return packages
