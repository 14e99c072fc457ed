# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds settings that a rollback by an earlier release undid, and that have not been set again.

Those releases restored the files from before the upgrade, and kept what they overwrote in swap/replaced.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import glob
import os
import re

from ..._host.paths import list_dir
from ..._host.procfs import read_text
from ..._host.store import read_json
from .settings import DIRECTORIES, tables

try:
    from typing import Dict, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

VARIABLE = re.compile(r"""^[^#\n]*?\b(INFLUXDB_\w+)=["']?([^\s"']*)""", re.MULTILINE)


def reverted_settings(state_dir):
    # type: (str) -> List[Dict[str, str]]
    """Return section, key and the copy that has the lost value. The section of an environment variable is "environment"."""
    found = []
    for swap in sorted(glob.glob(os.path.join(state_dir, "backup", "influxdb*", "swap*"))):
        before = read_json(os.path.join(swap, "before.json"))
        entries = [] if before.get("tracks_edits") else before.get("files", []) + before.get("service", [])
        for entry in [one for one in entries if one["existed"]]:
            for name in sorted(list_dir(os.path.join(swap, "replaced"))):
                if name.rpartition("-")[0] == os.path.basename(entry["dest"]):
                    paths = os.path.join(swap, "replaced", name), os.path.join(swap, entry["copy"]), entry["dest"]
                    edited, saved, current = (_values(path, entry in before["files"]) for path in paths)
                    lost = [
                        place for place in sorted(edited) if edited[place] != saved.get(place) == current.get(place)
                    ]
                    lost = [place for place in lost if place in saved or edited[place] not in DIRECTORIES.values()]
                    found += [{"section": section, "key": key, "copy": paths[0]} for section, key in lost]
    return found


def _values(path, is_toml):
    # type: (str, bool) -> Dict[Tuple[str, str], str]
    text = read_text(path)
    if not is_toml:
        return {("environment", name): value for name, value in VARIABLE.findall(text)}
    uncommented = re.sub(r"(?m)\s+#[^\"\n]*$", "", text)
    return {(section, key): value for section, values in tables(uncommented) for key, value in values.items()}
