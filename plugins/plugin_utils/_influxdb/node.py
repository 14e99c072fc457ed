# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the record of an InfluxDB node from module results."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.metadata import NAMES_KEPT_SINCE
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._influxdb import settings as influxdb_settings
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.changes import (
    swap_id,
    unfinished,
)
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._toml import slurped
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._versions import parse, release

Facts = Mapping[str, Any]

UNKNOWN = "1.8.10"
"""The release whose defaults count for a server until it was asked, where no package says which one it is."""


SHARDS = ("formats", "b1", "tsi1", "others", "elsewhere", "misread", "data_bytes", "wal_bytes", "meta_bytes", "shards")
"""What influxdb_shard_info sees that the checks and the backup have to know."""


SWAP_ID = swap_id("influxdb", "influxdb_metastore")
"""How a swap of an InfluxDB node is named: PATH-FROM-TO."""


REVIVAL = "revive-"
"""How a swap is named that brings an old release up again, with the release after it."""


RAFT_BEFORE = (0, 12)
"""The release from which on the metastore is in meta.db; before, it is in raft.db."""


def config_path(look: Facts, packaged: str = influxdb_settings.PACKAGED_PATH) -> str:
    """Return the path of the configuration that the node's service reads, from what node_info saw; packaged is where it is by default."""
    served = [process["args"] for process in look["processes"] if process["service"]]
    return influxdb_settings.config_path(
        served[0] if served else [], look["service"].get("exec") or "", look["environment"], packaged
    )


def configured(look: Facts, config: Facts, path: str) -> dict[str, Any]:
    """Return what node_info saw, with the configuration at path and the settings in force.

    config is the result of slurp. settings is None, and config_error says why, where the file cannot be used.
    version is the one of the package until the server itself is asked, and the former one where a swap was interrupted.
    """
    resume = unfinished(look, SWAP_ID)
    version = resume["source"] if resume else look["package"].get("upstream") or ""
    node: dict[str, Any] = {
        **look,
        "config_path": path,
        "config_error": None,
        "settings": None,
        "resume": resume,
        "version": version,
    }
    try:
        known = version if parse(version) else UNKNOWN
        node["settings"] = influxdb_settings.settings(slurped(config, path), look["environment"], known, path)
    except FleetError as error:
        node["config_error"] = str(error)
    return node


def served_from(node: Facts, folders: Facts, answer: Facts) -> bool:
    """Say whether the node's configuration names the folders that influxdb_node_info looked at.

    It did so before the server was asked. One that held nothing may have made its first shard since: look again.
    """
    named = {part: node["settings"][f"{part}_dir"] for part in ("meta", "data", "wal")}
    seen = {part: owner["path"] for part, owner in folders.get("owners", {}).items()}
    return seen == named and bool(folders["shards"] or not answer.get("shards"))


def asked(node: Facts, answer: Facts | None, shards: Facts | None, old: str, wishes: Facts) -> dict[str, Any]:
    """Return the node with what its server answered and what lies in its folders, as the checks read it.

    answer is the result of influxdb_info, failed or not, and None where the server was not asked; shards that of
    influxdb_shard_info, None where the folders are not known. old is the release of fleet_rollback_package, "" without
    one. wishes are backup_kind and convert_shards.
    """
    server = answer if answer and "version" in answer else None
    known: dict[str, Any] = {**wishes, "server": server}
    files = (shards or {}).get("metastore") or {"raft": False, "meta": False, "peers": []}
    known.update(raft_db=files["raft"], meta_db=files["meta"], peers=files["peers"])
    known["trap"] = {} if server else _trap(node, known, old)
    if known["trap"]:
        known["version"] = old
    known["api"] = {
        "reached": bool(server),
        "reason": (answer or {}).get("reason"),
        "message": (answer or {}).get("msg"),
    }
    if server:
        known["version"] = server["version"]
    if shards and shards.get("formats"):
        known["shards"] = {key: shards[key] for key in SHARDS}
        known["shards"]["data_free"] = shards["disk"][node["settings"]["data_dir"]]["free"]
        known["shards"]["compacted"] = shards.get("compacted", [])
        known["owners"] = shards["owners"]
    elif shards and "msg" in shards:
        known["folders_error"] = shards["msg"]
    return {**node, **known}


def _trap(node: Facts, known: Facts, old: str) -> dict[str, str]:
    """Say which release was installed over the raft.db of an older one, if the package of that one is at hand; else {}.

    A node on which bringing up the old release was begun and did not end is in the trap as well.
    """
    swap = node["state"].get("swap") or {}
    begun = str(swap.get("id") or "").startswith(REVIVAL) and swap.get("outcome") != "swapped"
    sprung = (
        known["raft_db"] and not known["meta_db"] and bool(node["version"]) and (begun or not has_raft(node["version"]))
    )
    return {"installed": node["version"], "swap": f"{REVIVAL}{old}"} if sprung and has_raft(old) else {}


def asked_for_names(node: Facts) -> list[str]:
    """Return what has to be asked in addition of a release that forgets measurements by their names."""
    return ["measurements"] if node["version"] and release(node["version"]) < NAMES_KEPT_SINCE else []


def asked_again(node: Facts, answer: Facts) -> dict[str, Any]:
    """Return the node with what its server answered now; where it did not answer, as it was."""
    return {**node, "server": answer} if "version" in answer else dict(node)


def why_not(answer: Facts, wanted: str) -> str:
    """Return why the result of influxdb_info is no answer of the release that is wanted, empty where it is one."""
    if "version" not in answer:
        return f"The server does not answer as it should: {answer.get('msg') or 'no reason was given'}"
    found = answer["version"]
    return "" if found == wanted else f"The server says that it is {found}. Expected: {wanted}."


def has_raft(version: str) -> bool:
    """Say whether a release keeps its metastore in raft.db, which later ones do not read."""
    return bool(version) and release(version) < RAFT_BEFORE
