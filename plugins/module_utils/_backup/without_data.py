# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A backup as the rebuild of a CouchDB member uses it: of the data, only the directories."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .. import _annotations as t  # noqa: F401
from .._runtime.layout import is_below
from .manifest import FILES
from .records import Manifest  # noqa: F401

REBUILD = "rebuild"  # type: t.Final
"""A key of such a manifest, and of the marker of an unfinished rebuild. No stored backup has it."""


def marked(manifest, is_rebuild):
    # type: (Manifest, bool) -> Manifest
    """Return a manifest for a rebuild, or for a restore. It may come from the record of either."""
    copy = manifest.copy()
    copy.pop(REBUILD, None)
    if is_rebuild:
        copy[REBUILD] = True
    return copy


def is_left_out(manifest, entry):
    # type: (Manifest, t.Mapping[str, t.Any]) -> bool
    """Return whether an entry of the backup is neither checked nor copied."""
    if REBUILD not in manifest or entry["type"] == "directory":
        return False
    return any(is_below(entry["path"], FILES + top) for top in manifest["data"].values())
