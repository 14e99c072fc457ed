# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the data of another version on a node whose InfluxDB 2 is empty or does not start.

That is either a 1.x, which still runs or whose data was never converted, or a later 2.x, which has migrated the bolt
file. The directories of 1.x are only looked for through its packaged configuration file, and in their default place.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host.paths import list_dir, os_path, path_text
from ..._host.procfs import read_text
from ..._version_rules.influxdb import V1_PREFIX, V2_PREFIX
from ..formats import shard
from ..server.config_file import tables
from ..v2 import store
from . import guard

V1_CONFIGS = ("/etc/influxdb/influxdb.conf", "/etc/influxdb/influxdb.conf.rpmsave")
MIGRATION_COPY = re.compile(r"^(.*)\.pre-v?(\d.*)-upgrade\.backup$")
"""Before a migration, the server copies the bolt file to such a name: that of the file, and its own version."""


def last_writer(server, bolt_path, root=""):
    # type: (dict[str, t.Any], str, str) -> t.Optional[list[str]]
    """Return [version, place of its data], or None if no other version has the data.

    server: what the API has reported. It has "version", or after a failure "running" and "reason".
    """
    reported_version = server.get("version") or server.get("running") or ""
    running_version = reported_version.lstrip("v")
    bolt_path = os_path(bolt_path)
    if running_version.startswith(V1_PREFIX):
        return _data_of_1x(root) or ["1.x", "its directories"]
    try:
        if server.get("reason") == "empty" or not os.path.exists(bolt_path):
            return _data_of_1x(root)
        if running_version.startswith(V2_PREFIX):
            return None
        current = store.Store(bolt_path, only=(store.ORGANIZATIONS, store.MIGRATIONS))
        if not current.root.get(store.ORGANIZATIONS):  # never set up
            return _data_of_1x(root)
        return _migrated_by(bolt_path, current)
    except FleetError:  # preflight reports a damaged file
        return None


def _data_of_1x(root):
    # type: (str) -> t.Optional[list[str]]
    """Return ["1.x", its data directory] if 1.x has a meta.db and shards, and no conversion has left its guard."""
    sections = dict(tables(_v1_config(root)))
    meta_dir = _configured_dir(sections, "meta", root)
    data_dir = _configured_dir(sections, "data", root)
    if not os.path.isfile(os.path.join(meta_dir, "meta.db")):
        return None
    if os.path.isdir(os.path.join(meta_dir, guard.NAME)):
        return None
    if not shard.present(data_dir):
        return None
    return ["1.x", path_text(data_dir)]


def _v1_config(root):
    # type: (str) -> str
    """Return the text of the first configuration file that has any."""
    for path in V1_CONFIGS:
        text = read_text(root + path)
        if text:
            return text
    return ""


def _configured_dir(sections, section, root):
    # type: (dict[str, dict[str, str]], str, str) -> str
    default = root + "/var/lib/influxdb/" + section
    return sections.get(section, {}).get("dir", default)


def _migrated_by(bolt_path, current):
    # type: (str, store.Store) -> t.Optional[list[str]]
    """Return [version, directory of the bolt file] for the latest version whose migration is still in effect."""
    directory, bolt_name = os.path.split(bolt_path)
    versions_by_copy = {}
    for name in list_dir(directory):
        match = MIGRATION_COPY.match(name)
        if match and match.group(1) == bolt_name:
            versions_by_copy[os.path.join(directory, match.group(0))] = match.group(2)

    for copy in sorted(versions_by_copy, key=os.path.getmtime, reverse=True):
        # The copy stays after a rollback, so it only counts while the bolt file has had more migrations.
        if store.Store(copy, only=[store.MIGRATIONS]).migrations() < current.migrations():
            return [versions_by_copy[copy], path_text(directory)]
    return None
