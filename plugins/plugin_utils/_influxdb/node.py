# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What is known of an InfluxDB node, put together from what the modules saw of it."""

from __future__ import annotations

import difflib
from collections.abc import Mapping, Sequence
from typing import Any

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.metadata import NAMES_KEPT_SINCE
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._influxdb import settings as influxdb_settings
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._influxdb.checks import backup_bytes, check
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._influxdb.indexes import index_findings
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._influxdb.verification import local_url
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.changes import (
    package_facts,
    recovery,
    swap_id,
    unfinished,
)
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.checks import finding, of_restart
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.installation import of_repositories
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.query_record import query_record
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._toml import mask, slurped
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._versions import parse, release, same

Facts = Mapping[str, Any]

AT_TARGET = ("api", "service", "process", "metastore", "config")
"""The beginnings of the checks that matter on a node that has the target already: is it well?"""

OF_ANY = ("api", "service", "process", "package", "config")
"""The beginnings of the checks that do not ask which release runs."""

UNKNOWN = "1.8.10"
"""The release whose defaults count for a server until it was asked, where no package says which one it is."""

SHARDS = ("formats", "b1", "tsi1", "others", "elsewhere", "misread", "data_bytes", "wal_bytes", "meta_bytes", "shards")
"""What influxdb_shard_info sees that the checks and the backup have to know."""

LOST = "metastore-lost"

SWAP_ID = swap_id("influxdb", "influxdb_metastore")
"""How a swap of an InfluxDB node is named: PATH-FROM-TO."""

REVIVAL = "revive-"
"""How a swap is named that brings an old release up again, with the release after it."""

WHILE_IT_IS_DOWN = (
    "service-not-running",
    "package-mismatch",
    "api-credentials",
    "api-tls",
    "api-unreachable",
    "api-off",
)
"""What is found of every node whose server cannot start. It is looked for again when the old release serves."""

RAFT_BEFORE = (0, 12)
"""The release from which on the metastore is in meta.db; before, it is in raft.db."""


ADDITIONS = (
    ((1, 5), "data_dir", "*/_series"),
    ((1, 5), "wal_dir", "*/_series"),
    ((1, 11), "data_dir", "*/*/*/fields.idx*"),
)
"""What a release adds to the data, or writes in another way, and earlier ones misread without a word: release, folder, pattern.

Up to 1.4, the parts 00 to 07 of a database's series file are taken for its shards 0 to 7, which hides these. From 1.11,
part of the field index is in a file of its own. Both are rebuilt from the data. For tsi1 indexes, see indexes.py.
"""

SERVICE_FOLDERS = ("/var/log/influxdb",)
"""Folders that the package's scripts give to the user influxdb, beside those of the data."""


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


def summary(node: Facts, package: Facts, cluster: str, rank: int) -> dict[str, Any]:
    """Return the node as the engine's planner reads it. package is the result of fleet_package."""
    return {
        "product": "influxdb",
        "version": node["version"],
        "verified": bool(node["server"]) and not node["state"]["unproved"],
        "arch": node["package"].get("arch") or node["machine"].get("arch") or "",
        "package_manager": node["package"].get("manager") or "",
        "package": package_facts(package),
        "cluster": cluster,
        "rank": rank,
        "state_dir_free": node["disk"]["state_dir"]["free"],
        "disk_needed": disk_needed(node, package),
    }


def disk_needed(node: Facts, package: Facts) -> int:
    """Return the bytes that an upgrade takes below the state folder, at its peak.

    The new package and its unpacked files, and as much again for the old one, which may have to be remade from its
    installed files; and the backup.
    """
    if node["resume"]:
        return 0
    packages = 2 * (int(package.get("size") or 0) + int(package.get("installed_size") or 0))
    return packages + (backup_bytes(node["backup_kind"], node["shards"]) if node.get("shards") else 0)


def has_raft(version: str) -> bool:
    """Say whether a release keeps its metastore in raft.db, which later ones do not read."""
    return bool(version) and release(version) < RAFT_BEFORE


def metastore(node: Facts, note: Facts, folder: str, program: str) -> dict[str, str]:
    """Return what node_swap has to know of the metastore: note is that of the proved backup in the folder."""
    settings, service = node["settings"], node["service"]
    return {
        **{name: settings[name] for name in ("meta_dir", "data_dir", "wal_dir")},
        "backup": f"{folder}/{note['attempt']}/{note['file']}",
        **{name: note[name] for name in ("sha256", "raft_sha256")},
        "program": program,
        "owner": str(service["user"]),
        "group": str(service["group"]),
    }


def conversion(node: Facts, program: str) -> dict[str, str]:
    """Return what node_swap has to know to convert shards, or to put their former files back."""
    return {"data_dir": node["settings"]["data_dir"], "wal_dir": node["settings"]["wal_dir"], "program": program}


def lost_on_the_way_back(before: Facts, now: Facts, source: str) -> list[dict[str, str]]:
    """Return the finding about metadata that was made since the upgrade: the old release goes on with that of before.

    before and now are results of influxdb_metastore_info.
    """
    made = [thing for thing in _things(now) if thing not in _things(before)]
    if not made:
        return []
    more = f" and {len(made) - 5} more" if len(made) > 5 else ""
    return [
        finding(
            "metadata-since",
            "blocker",
            f"Since the upgrade there are: {', '.join(made[:5])}{more}. {source} goes on with the metadata from before it",
            "save what is needed of it first, for example with influx_inspect export; then put metadata-since into fleet_accept."
            " Shards that are new are moved beside the data folder (.dbfleet-aside)",
        )
    ]


def _things(metadata: Facts) -> list[str]:
    """Return everything that a metastore knows by name, and its shards by number; the server's own database is nobody's."""
    found = [f"user {user['name']}" for user in metadata["users"]]
    for database in metadata["databases"]:
        name = database["name"]
        if name == "_internal":
            continue
        found.append(f"database {name}")
        found += [f"continuous query {name}.{query['name']}" for query in database["continuous_queries"]]
        for policy in database["retention_policies"]:
            found.append(f"retention policy {name}.{policy['name']}")
            found += [f"subscription {name}.{policy['name']}.{one['name']}" for one in policy["subscriptions"]]
            found += [
                f"shard {shard} of {name}.{policy['name']}"
                for group in policy["shard_groups"]
                for shard in group["shards"]
            ]
    return found


def expected_shards(node: Facts) -> list[dict[str, Any]]:
    """Return the shards that a full backup has to hold: those of the server that are on disk, without _internal."""
    on_disk = {shard["id"] for shard in node["shards"]["shards"]}
    return [
        {"database": shard["database"], "policy": shard["policy"], "id": shard["id"]}
        for shard in node["server"]["shards"]
        if shard["database"] != "_internal" and shard["id"] in on_disk
    ]


def databases(node: Facts) -> list[str]:
    """Return the names of the databases to back up."""
    return [one["name"] for one in node["server"]["metadata"]["databases"] if one["name"] != "_internal"]


def left_by_new(node: Facts, old: str, new: str) -> list[dict[str, str]]:
    """Return what node_swap has to move away on the way back from the release new to old."""
    passed = [(folder, pattern) for since, folder, pattern in ADDITIONS if release(old) < since <= release(new)]
    return [{"folder": node["settings"][folder], "pattern": pattern} for folder, pattern in dict.fromkeys(passed)]


def folders(node: Facts) -> list[str]:
    """Return the folders whose owner and mode have to outlast the installation of a package."""
    return [*(node["settings"][name] for name in ("meta_dir", "data_dir", "wal_dir")), *SERVICE_FOLDERS]


def files_of_service(node: Facts) -> list[str]:
    """Return the files and folders that make up the service beside its data: they are copied before an upgrade."""
    service = node["service"]
    paths = [
        node["config_path"],
        node["settings"]["meta_dir"],
        *service["environment_files"],
        *service["unit_files"],
        *service["scripts"],
    ]
    return list(dict.fromkeys(paths))


def ready(node: Facts, version: str, timeout: int) -> dict[str, Any]:
    """Return how node_swap asks this node's server, on the node itself, whether it serves this version."""
    http = node["settings"]["http"]
    probe = {"url": f"{local_url(node)}/ping", "version": version, "timeout": timeout}
    return {**probe, "certificate": http["certificate"]} if http["https"] else probe


def compared(before: Facts, result: Facts) -> dict[str, Any]:
    """Return the comparison record. before is the baseline fingerprint, result what the module returned for it."""
    return query_record(before, result)


def config_summary(merged: Facts) -> dict[str, Any]:
    """Return what the report says about the configuration; empty where it was not merged."""
    if "diff" not in merged:
        return {}
    diff = merged["diff"]
    lines = difflib.unified_diff(
        diff["before"].splitlines(),
        diff["after"].splitlines(),
        diff["before_header"],
        diff["after_header"],
        lineterm="",
    )
    told = {key: merged[key] for key in ("carried", "renamed", "dropped")}
    return {**told, "defaults": merged["unchanged_defaults_that_change"], "diff": "\n".join(lines)}


def kept(node: Facts, restores: bool = False) -> dict[str, Any]:
    """Return the changes that a rollback or recovery can undo.

    A rollback that failed its verification can be repeated to restore the snapshot.
    """
    found = recovery(node, SWAP_ID)
    change = _unverified(node) if restores and not found["unfinished"] else {}
    if change and same(change["source"], node["version"]):
        found["unfinished"] = {key: change[key] for key in ("id", "source", "target")}
    return found


def preflight(node: Facts, target: str, offer: Facts, merged: Facts, way_back: Facts) -> list[dict[str, str]]:
    """Return every finding about a node.

    offer is the result of fleet_package or node_package_info for the new release, merged that of influxdb_config,
    way_back that of node_package or fleet_package for the old release.

    A node that runs the target is only asked whether it is well; one whose change was interrupted is asked nothing,
    because its service may be down: what is left of the change decides.
    """
    if node["resume"]:
        return _resumable(node["resume"], target)
    if node["trap"]:
        facts = {**node, "rollback": _way_back(node, way_back), "config_findings": []}
        return _without_effects(check(facts, target))
    if parse(node["version"]) is None:  # the planner refuses it; what could be said of a release would be a guess
        return _without_effects(check(node, target, OF_ANY))
    if same(node["version"], target):
        return _without_effects(check(node, target, AT_TARGET)) + index_findings(node, target)
    known: dict[str, Any] = {"rollback": _way_back(node, way_back)}
    if "findings" in merged:
        known["config_findings"] = merged["findings"]
    elif merged.get("skipped"):
        known["config_findings"] = []
    else:
        known["config_error"] = node["config_error"] or merged.get("msg")
    return [
        *of_repositories(offer),
        *of_restart(node["service"]),
        *_would_fail(node),
        *_without_effects(check({**node, **known}, target)),
        *index_findings(node, target),
    ]


def _without_effects(findings: list[dict[str, str]]) -> list[dict[str, str]]:
    """Return the findings without those that a sprung trap explains: they would lead away from it."""
    if not {"metastore-trap", "metastore-raft"} & {one["id"] for one in findings}:
        return findings
    return [one for one in findings if one["id"] not in WHILE_IT_IS_DOWN]


def unproved(node: Facts, direction: str, restores: bool = False) -> dict[str, Any]:
    """Return the oldest change that was never verified: id, since, source and target; {} if there is none.

    A change that this run finishes or rolls back is verified as part of that.
    """
    change = _unverified(node)
    is_undone = change and direction == "rollback" and (restores or same(change["target"], node["version"]))
    return {} if node["resume"] or not node.get("server") or is_undone else change


def _unverified(node: Facts) -> dict[str, Any]:
    changes = ({**one, **match.groupdict()} for one in node["state"]["unproved"] if (match := SWAP_ID.match(one["id"])))
    return next(changes, {})


def with_copies(findings: Sequence[Mapping[str, str]], found: Facts) -> list[dict[str, str]]:
    """Return the findings, lost metadata with what was found (the result of find) that may be a copy of it."""
    paths = [one["path"] for one in found["files"]]
    copies = (
        f". Copies of metadata may be: {', '.join(paths[:5])}" if paths else ". No copy of it was found on this machine"
    )
    return [{**one, "message": one["message"] + copies} if one["id"] == LOST else dict(one) for one in findings]


def rehearsed(start: Facts) -> str:
    """Return what the result of influxdb_rehearsal has against a configuration, without secrets; empty if nothing."""
    return mask(start.get("problem") or start.get("deprecated") or "")


def _would_fail(node: Facts) -> list[dict[str, str]]:
    """Return the finding where the running release would not come up again. A rehearsal was not made of every node."""
    problem = mask((node.get("rehearsal") or {}).get("problem") or "")
    if not problem:
        return []
    return [
        finding(
            "restart-fails",
            "error",
            f"influxd {node['version']} runs, and would not start again with {node['config_path']}, tried on empty folders: {problem}",
            "mend what the message names, for a way back would end there; then run again",
        )
    ]


def _resumable(resume: Facts, target: str) -> list[dict[str, str]]:
    if same(resume["target"], target):
        return []
    return [
        finding(
            "swap-unfinished",
            "error",
            f"An upgrade of this node from {resume['source']} to {resume['target']} began and did not end",
            f"finish it (fleet_target_version={resume['target']}), or undo it with the playbook dbfleet.upgrade.recover",
        )
    ]


def _way_back(node: Facts, package: Facts) -> dict[str, Any]:
    if "source" not in package:
        return {"available": False, "source": "", "reason": str(package.get("msg") or "")}
    if not same(str(package.get("version") or ""), node["version"]):
        return {
            "available": False,
            "source": "",
            "reason": f"fleet_rollback_package holds {package.get('version')}, the node runs {node['version']}",
        }
    return {"available": True, "source": package.get("source"), "reason": ""}
