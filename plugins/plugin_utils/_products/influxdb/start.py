# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What an InfluxDB server from 0.10 on opens when it starts."""

from __future__ import annotations

from ..._node.product import StartNeeds
from ..._records import Facts

WRITTEN_PATHS = ("meta_dir", "data_dir", "wal_dir", "bolt_path", "sqlite_path")
"""The settings of 1.x and 2.x that name a directory or file which the server writes."""


def start_needs(node: Facts) -> StartNeeds:
    """Return the options of node_start_info, or {} without settings. It omits relative data and certificate paths."""
    settings = node["settings"]
    if not settings:
        return {}
    http = settings["http"]
    config_files = []
    if node.get("has_config", True):  # 2.x can run without a file
        config_files.append(node["config_path"])
    needs = StartNeeds(
        read=config_files,
        write=[settings[name] for name in WRITTEN_PATHS if settings.get(name, "").startswith("/")],
        suffixes=[".wal", ".tsl", "raft.db"],
        hosts=[http["host"]],
    )
    if http["https"] and http["certificate"].startswith("/"):
        needs["certificate"] = http["certificate"]
        needs["key"] = http["key"]
    return needs
