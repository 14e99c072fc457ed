# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lists what an upgrade installs, edits, starts or leaves on a node besides the package. docs/security.md has the reasons."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping

from ansible.module_utils.parsing.convert_bool import boolean

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.storage.series_file import COMPACTS_SINCE
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._inputs.values import target_version
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._records import Facts
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._versions import Release, parse


def footprint(facts: Facts) -> list[str]:
    """Return the list for one host, given its variables after preflight."""
    role = facts.get("fleet_role") or ""
    return [
        "Keeps its state, backups and packages in the state directory (fleet_state_dir)",
        *_BY_ROLE.get(role, lambda _facts: ())(facts),
    ]


def _crosses(facts: Facts, first: Release) -> tuple[bool, bool]:
    """Return whether the node's version and its target are at least a version."""
    old, new = (parse(text) for text in (facts["fleet_node"].get("version") or "", target_version(facts)))
    return bool(old and old.release >= first), bool(new and new.release >= first)


def _package(facts: Facts) -> Iterator[str]:
    found = facts.get("__fleet_installation") or {}
    if not (facts.get("fleet_packages") or {}).get("old"):
        yield "Rebuilds the installed package for a rollback, unless it is staged or cached"
    yield "Runs the change as a detached process, with temporary drop-ins in /run/systemd; a slow start adds one to /etc/systemd"
    yield from (f"Removes the package {one['name']}" for one in facts.get("fleet_displaced") or ())
    yield from (f"Keeps {path} in place of the package's" for path in found.get("kept", ()))
    if found.get("noexec"):
        yield "Runs the new binary for its tests from a temporary copy in /usr/lib/dbfleet"


def _storage(facts: Facts, node: Facts, shards: Facts, guard: str) -> Iterator[str]:
    if facts.get("influxdb_uses_snapshot"):
        yield "Keeps a snapshot of the data as hard links, in the state directory or in DATA_DIR.dbfleet-snapshots"
        yield "Starts a detached process that lists the data files when the server accepts connections again, and then ends"
    indexes = {
        (node.get("settings") or {}).get("index_version"),
        *(one.get("index") for one in shards.get("shards", ())),
    }
    if "tsi1" in indexes and _crosses(facts, COMPACTS_SINCE)[1] and boolean(facts.get(guard, True), strict=False):
        name = node["service"]["name"]
        yield f"Installs /etc/default/{name}.dbfleet, loaded by the drop-in dbfleet-series.conf or by a line in /etc/default/{name}"
    yield "A rollback can move files to DATA_DIR.dbfleet-aside"


def _influxdb(facts: Facts) -> Iterator[str]:
    node = facts.get("influxdb_node") or {}
    yield from _package(facts)
    if (facts.get("fleet_config") or {}).get("diff"):
        yield f"Edits {node['config_path']}"
    yield "Starts test servers on loopback ports, " + (
        "one of them on a clone of the data" if facts.get("influxdb_tries") else "on empty directories"
    )
    if node.get("raft_db"):
        yield "Converts the metadata from raft.db to meta.db"
    if node.get("convert_shards") and (node.get("shards") or {}).get("b1"):
        yield "Converts b1 and bz1 shards, and keeps the originals in DATA_DIR.dbfleet-b1"
    yield from _storage(facts, node, node.get("shards") or {}, "influxdb_compaction_guard")


def _enterprise(facts: Facts) -> Iterator[str]:
    node = facts.get("influxdb_enterprise_node") or {}
    yield from _package(facts)
    if node.get("kind") == "data":
        yield "Drains the node in the load balancers, if any are given"
        yield from _storage(
            facts, node, facts.get("__influxdb_enterprise_indexes") or {}, "influxdb_enterprise_compaction_guard"
        )


def _legacy(facts: Facts) -> Iterator[str]:
    yield from _package(facts)
    if not _crosses(facts, (0, 8))[0]:
        yield "Replaces the configuration while clients are turned away, and puts it back"
        yield "Creates shard spaces, and leaves the shards of 0.7 with a marker in each"
    yield "A rollback moves the new version's directories to DIRECTORY.dbfleet-aside-N"


def _to_enterprise(facts: Facts) -> Iterator[str]:
    yield "Starts a detached process that transfers and compares the data"
    yield "Creates the databases, policies, users, grants and continuous queries in the cluster"
    if facts["fleet_node"].get("path") == "influxdb_to_enterprise_join":
        yield "Removes the OSS package, replaces the configuration, and moves the directories to DIRECTORY.dbfleet-oss"
    else:
        yield "Stops and disables the service, if influxdb_to_enterprise_finish is set"


def _cloudant_local() -> Iterator[str]:
    yield "Runs the vendor's uninstaller and installer, which leave /root/cloudant and regenerate the configuration"
    yield "Runs them from a temporary directory in /usr/lib/dbfleet, if /tmp or the state directory is mounted noexec"


def _database(facts: Facts) -> Iterator[str]:
    yield "Sets maintenance mode until the node has caught up, and creates temporary databases named dbfleet_view_check_*"
    if facts["fleet_node"].get("product") == "cloudant":
        yield from _cloudant_local()
        return
    yield from _package(facts)
    yield "Copies _security objects that the node missed from its peers"
    if facts["fleet_node"].get("package_manager") == "dpkg":
        yield "Sets the debconf answer couchdb/mode to none during the installation"
    if _crosses(facts, (3, 4)) == (False, True):
        yield "Installs default.d/00-dbfleet-rollback.ini, which keeps the formats that the old version reads"


def _balancer(facts: Facts) -> Iterator[str]:
    yield "Stops keepalived during the change, so that another balancer takes the virtual address"
    yield from _cloudant_local() if facts["fleet_node"].get("product") == "cloudant" else _package(facts)


def _new_cluster(_facts: Facts) -> Iterator[str]:
    yield "Creates databases and users in the new cluster, and _replicator documents that hold both passwords until the finish"
    yield "Exempts the administrator from validate_doc_update there, with a temporary revision of each design document"
    yield "Builds the views, and creates temporary databases named dbfleet_function_check_*, on both clusters"


_BY_ROLE: Mapping[str, Callable[[Facts], Iterator[str]]] = {
    "influxdb": _influxdb,
    "influxdb_enterprise": _enterprise,
    "influxdb_legacy": _legacy,
    "influxdb_to_enterprise": _to_enterprise,
    "cloudant_db": _database,
    "cloudant_lb": _balancer,
    "cloudant_to_new_cluster": _new_cluster,
}
