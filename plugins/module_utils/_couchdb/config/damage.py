# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the settings that were lost or moved when an earlier release of this collection removed marked lines.

CouchDB writes settings into and after a marked block. Where the block was removed as a range of lines, by that release
or on its advice, those inside were lost, and those after it fell into the section above.

The removal is replayed on the local ini files of each backup. A setting is reported only while it is still missing, or
still in the foreign section. Without a backup, a moved key is recognized by its name in default.ini, and a lost one is
not seen. A name is a pair of section and key.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import glob
import os

from ... import _annotations as t
from . import config, defaults, ini, live_file, marked

Name = t.Tuple[str, str]

BLOCK_SECTIONS = ("couchdb", "chttpd_auth")
"""The sections of the blocks. Their keys fell to the section above when the header went."""
PLAUSIBLE_SECTIONS = ("httpd", "couch_httpd_auth", "chttpd") + BLOCK_SECTIONS
"""Sections in which an operator can have meant these keys."""
CLEAN_EDITS = "edited_by_key"
"""The file that marks a backup whose blocks were removed by key afterwards."""

Damage = collections.namedtuple("Damage", ["moved", "lost"])
"""moved: the sorted names of the entries in a foreign section. lost: by name, the newest backup that has the value."""


def find(etc, state_dir):
    # type: (str, str) -> Damage
    present = set()  # type: set[Name]
    for path in _local_ini_files(etc):
        present.update(_names(live_file.read(path)))

    moved = set()  # type: set[Name]
    lost = {}
    for backup_path in _backed_up_files(etc, state_dir):
        text = live_file.read(backup_path)
        after_removal_by_range = _names(marked.cut_out(text))
        after_removal_by_key = _names(marked.without_blocks(text))
        moved.update(after_removal_by_range - _names(text))
        for name in after_removal_by_key - after_removal_by_range - present:
            lost[name] = backup_path

    if os.path.isdir(state_dir):  # otherwise the collection has left no trace on this node
        default_ini = live_file.read(os.path.join(etc, "default.ini"))
        moved.update(_moved_by_name(present, default_ini))
    return Damage(sorted(moved & present), lost)


def rule_out(backup, paths):
    # type: (str, list[str]) -> None
    """Record that the blocks in a backup of these files are removed by key, so that a later deletion is no loss."""
    if os.path.isdir(backup) and any(marked.keeps_formats(live_file.read(path)) for path in paths):
        open(os.path.join(backup, CLEAN_EDITS), "a").close()


def _names(text):
    # type: (str) -> set[Name]
    """Return the names that have a value in a file."""
    return {ini.name_of(line) for line in ini.scan(text) if line.key and line.value}


def _local_ini_files(etc):
    # type: (str) -> list[str]
    return config.ini_files(etc, kinds=("local",))


def _backed_up_files(etc, state_dir):
    # type: (str, str) -> list[str]
    """Return the local ini files in the backups that are not ruled out, oldest first."""
    paths = []  # type: list[str]
    for backup in glob.glob(os.path.join(state_dir, "backup", "*")):
        if not os.path.exists(os.path.join(backup, CLEAN_EDITS)):
            paths += _local_ini_files(os.path.join(backup, "files", etc.lstrip("/")))
    return sorted(paths, key=os.path.getmtime)


def _moved_by_name(present, default_ini):
    # type: (set[Name], str) -> list[Name]
    """Return the entries whose key belongs to a block's section, and which stand in a section that lacks such a key."""
    documented = defaults.documented(default_ini)
    block_keys = {key for section, key in documented if section in BLOCK_SECTIONS}
    known_sections = {section for section, _key in documented}
    known_sections.update(["admins", ""])  # "" is the part above the first header
    foreign_sections = known_sections - set(PLAUSIBLE_SECTIONS)
    moved = []
    for section, key in present:
        if key in block_keys and section in foreign_sections and (section, key) not in documented:
            moved.append((section, key))
    return moved
