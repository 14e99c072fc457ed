# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A backup as the rebuild of a CouchDB member uses it: of the data, only the directories."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .._runtime.layout import is_below
from .._typing import Any, Dict, Mapping  # noqa: F401
from .manifest import FILES

REBUILD = "rebuild"
"""A key of such a manifest, and of the marker of an unfinished rebuild. No stored backup has it."""


def marked(manifest, is_rebuild):
    # type: (Dict[str, Any], bool) -> Dict[str, Any]
    """Return a manifest for a rebuild, or for a restore. It may come from the record of either."""
    copy = {key: value for key, value in manifest.items() if key != REBUILD}
    if is_rebuild:
        copy[REBUILD] = True
    return copy


def is_left_out(manifest, entry):
    # type: (Mapping[str, Any], Mapping[str, Any]) -> bool
    """Return whether an entry of the backup is neither checked nor copied."""
    if REBUILD not in manifest or entry["type"] == "directory":
        return False
    return any(is_below(entry["path"], FILES + top) for top in manifest["data"].values())
