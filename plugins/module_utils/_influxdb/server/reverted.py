# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds settings that a rollback by an earlier release undid, and that have not been set again.

Those releases restored the files from before the upgrade, and kept what they overwrote in swap/replaced. So there are
three versions of a file: the saved one from before the upgrade, the edited one that the rollback overwrote, and the
current one. A setting is lost if the edited file has another value than the saved one, and the current file is still
like the saved one in that setting. A setting that the edit removed is not seen.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import glob
import os
import re

from ... import _annotations as t  # noqa: F401
from ..._host.paths import list_dir
from ..._host.procfs import read_text
from ..._host.store import read_json
from .config_file import tables
from .settings import DIRECTORIES

VARIABLE = re.compile(r"""^[^#\n]*?\b(INFLUXDB_\w+)=["']?([^\s"']*)""", re.MULTILINE)


def reverted_settings(state_dir):
    # type: (str) -> list[dict[str, str]]
    """Return the section and key of each lost setting, and the copy that has its value.

    The section of an environment variable is "environment".
    """
    reverted = []  # type: list[dict[str, str]]
    for swap_dir in sorted(glob.glob(os.path.join(state_dir, "backup", "influxdb*", "swap*"))):
        before = read_json(os.path.join(swap_dir, "before.json"))
        if before.get("tracks_edits"):  # the rollback of such a swap keeps the edits
            continue
        for entry in before.get("files", []) + before.get("service", []):
            if entry["existed"]:
                reverted += _reverted_in_file(swap_dir, entry, before)
    return reverted


def _reverted_in_file(swap_dir, entry, before):
    # type: (str, dict[str, t.Any], dict[str, t.Any]) -> list[dict[str, str]]
    """Return the lost settings of the file that an entry of before.json describes."""
    reverted = []
    for name in list_dir(os.path.join(swap_dir, "replaced")):
        original_name, _dash, _suffix = name.rpartition("-")
        if original_name != os.path.basename(entry["dest"]):
            continue
        edited_path = os.path.join(swap_dir, "replaced", name)
        is_toml = entry in before["files"]  # the others belong to the service, and set variables
        edited = _values(edited_path, is_toml)
        saved = _values(os.path.join(swap_dir, entry["copy"]), is_toml)
        current = _values(entry["dest"], is_toml)
        for section, key in _lost_settings(saved, edited, current):
            reverted.append({"section": section, "key": key, "copy": edited_path})
    return reverted


def _lost_settings(saved, edited, current):
    # type: (dict[t.Any, str], dict[t.Any, str], dict[t.Any, str]) -> list[tuple[str, str]]
    """Return the section and key of the edits that the current file lacks."""
    lost = []
    for setting, value in sorted(edited.items()):
        was_edited = value != saved.get(setting)
        is_set_again = current.get(setting) != saved.get(setting)
        only_adds_standard_directory = setting not in saved and value in DIRECTORIES.values()
        if was_edited and not is_set_again and not only_adds_standard_directory:
            lost.append(setting)
    return lost


def _values(path, is_toml):
    # type: (str, bool) -> dict[tuple[str, str], str]
    """Return the values of a configuration file, or of a file that sets variables, by section and key."""
    text = read_text(path)
    if not is_toml:
        return {("environment", name): value for name, value in VARIABLE.findall(text)}
    values = {}
    for table in tables(text):
        for key, value in table.values.items():
            values[table.section, key] = value
    return values
