# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the data of another version on a node whose InfluxDB 2 is empty or does not start."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re

from ..._errors import FleetError
from ..._host.paths import list_dir, matches, os_path, path_text
from ..._host.procfs import read_text
from ..server.settings import tables
from ..v2 import store
from . import guard

try:
    from typing import Any, Dict, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

V1_CONFIGS = ("/etc/influxdb/influxdb.conf", "/etc/influxdb/influxdb.conf.rpmsave")
MIGRATION_COPY = re.compile(r"^(.*)\.pre-v?(\d.*)-upgrade\.backup$")


def last_writer(server, bolt_path, root=""):
    # type: (Dict[str, Any], str, str) -> Optional[List[str]]
    """Return that version and the place of its data, or None. server is what the API has answered."""
    answer, bolt = (server.get("version") or server.get("running") or "").lstrip("v"), os_path(bolt_path)
    if answer.startswith("1."):
        return _data_of_1x(root) or ["1.x", "its directories"]
    try:
        if server.get("reason") == "empty" or not os.path.exists(bolt):
            return _data_of_1x(root)
        if answer.startswith("2."):
            return None
        current = store.Store(bolt, only=(store.ORGANIZATIONS, store.MIGRATIONS))
        return _migrated_by(bolt, current) if current.root.get(store.ORGANIZATIONS) else _data_of_1x(root)
    except FleetError:  # preflight reports a damaged file
        return None


def _data_of_1x(root):
    # type: (str) -> Optional[List[str]]
    text = next((one for one in (read_text(root + path) for path in V1_CONFIGS) if one), "")
    sections = dict(tables(re.sub(r"(?m)\s+#[^\"\n]*$", "", text)))
    meta, data = (
        sections.get(part, {}).get("dir", root + "/var/lib/influxdb/" + part).strip("'") for part in ("meta", "data")
    )
    is_current = os.path.isfile(os.path.join(meta, "meta.db")) and not os.path.isdir(os.path.join(meta, guard.NAME))
    return ["1.x", path_text(data)] if is_current and matches(data, os.path.join("*", "*", "*")) else None


def _migrated_by(bolt, current):
    # type: (str, store.Store) -> Optional[List[str]]
    """Before a migration, the server copies the file to a name with its version. The copy stays after a rollback."""
    directory, name = os.path.split(bolt)
    named = [match for match in map(MIGRATION_COPY.match, list_dir(directory)) if match and match.group(1) == name]
    copies = {os.path.join(directory, match.group(0)): match.group(2) for match in named}
    for path in sorted(copies, key=os.path.getmtime, reverse=True):
        if store.Store(path, only=[store.MIGRATIONS]).migrations() < current.migrations():
            return [copies[path], path_text(directory)]
    return None
