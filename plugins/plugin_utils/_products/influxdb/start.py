# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What an InfluxDB server from 0.10 on opens when it starts."""

from __future__ import annotations

from ..._node.product import StartNeeds
from ..._records import Facts

WRITTEN = ("meta_dir", "data_dir", "wal_dir", "bolt_path", "sqlite_path")


def start_needs(node: Facts) -> StartNeeds:
    if not (settings := node["settings"]):
        return {}
    http = settings["http"]
    needs = StartNeeds(
        read=[node["config_path"]] if node.get("has_config", True) else [],
        write=[settings[name] for name in WRITTEN if settings.get(name, "").startswith("/")],
        suffixes=[".wal", ".tsl", "raft.db"],
        hosts=[http["host"]],
    )
    if http["https"] and http["certificate"].startswith("/"):
        needs.update({"certificate": http["certificate"], "key": http["key"]})
    return needs
