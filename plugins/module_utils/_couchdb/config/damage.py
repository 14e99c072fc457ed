# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the settings that were lost or moved when an earlier release of this collection, or its advice, removed marked lines."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import glob
import os

from . import config, defaults, ini, live_file, marked

try:
    from typing import Dict, List, Set, Tuple  # noqa: F401 (read by type comments)

    Name = Tuple[str, str]
except ImportError:  # Python 2.7 on the node has no typing
    pass

BLOCK_SECTIONS = ("couchdb", "chttpd_auth")
"""The sections of the blocks. Their keys fell to the section above when the header went."""
FREE_SECTIONS = ("httpd", "couch_httpd_auth", "chttpd") + BLOCK_SECTIONS
"""Sections in which these keys can be meant."""
CLEAN_EDITS = "edited_by_key"
"""Marks a backup whose blocks were removed by key afterwards."""


def find(etc, state_dir):
    # type: (str, str) -> Tuple[List[Name], Dict[Name, str]]
    """Return the entries in a foreign section, and the lost settings, each with a backup that has its value."""
    texts = [live_file.read(path) for path in config.ini_files(etc, ("local",))]
    present = _names(texts)
    moved, lost = set(), {}  # type: Set[Name], Dict[Name, str]
    for copy in _copies(etc, state_dir):
        text = live_file.read(copy)
        before, after = _names([text]), _names([marked.cut_out(text)])
        moved.update(after - before)
        lost.update((name, copy) for name in _names([marked.without_blocks(text)]) - after - present)
    if os.path.isdir(state_dir):
        moved.update(_strays(present, live_file.read(os.path.join(etc, "default.ini"))))
    return sorted(moved & present), lost


def rule_out(backup, paths):
    # type: (str, List[str]) -> None
    """Record that the blocks in a backup of these files are removed by key, so that a later deletion is no loss."""
    if os.path.isdir(backup) and any(marked.keeps_formats(live_file.read(path)) for path in paths):
        open(os.path.join(backup, CLEAN_EDITS), "a").close()


def _names(texts):
    # type: (List[str]) -> Set[Name]
    return {(line.section, line.key) for text in texts for line in ini.scan(text) if line.key and line.value}


def _copies(etc, state_dir):
    # type: (str, str) -> List[str]
    """Return the ini files in the backups, oldest first."""
    backups = [
        one
        for one in glob.glob(os.path.join(state_dir, "backup", "*"))
        if not os.path.exists(os.path.join(one, CLEAN_EDITS))
    ]
    found = [
        path for one in backups for path in config.ini_files(os.path.join(one, "files", etc.lstrip("/")), ("local",))
    ]
    return sorted(found, key=os.path.getmtime)


def _strays(present, default_ini):
    # type: (Set[Name], str) -> List[Name]
    """Recognize the keys by name, for removals that no backup preceded."""
    known = defaults.documented(default_ini)
    keys = {key for section, key in known if section in BLOCK_SECTIONS}
    sections = ({section for section, _key in known} | {"admins", ""}) - set(FREE_SECTIONS)
    return [name for name in present if name[1] in keys and name[0] in sections and name not in known]
