# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a full backup of a CouchDB node contains."""

from __future__ import annotations

from contextlib import suppress

from ....module_utils._backup import damage
from ....module_utils._couchdb.backup.losses import is_newer
from ....module_utils._couchdb.node.copies import shards_of_node
from ....module_utils._errors import FleetError, error_in, name_list
from ....module_utils._text import plural
from ..._records.full_backup import BackupContents, BackupProof, CopiedBackup
from ..._steps.modules import CLOUDANT_CONFIG_INFO, CLOUDANT_COPIES_INFO
from . import replications
from .configuration import reachable_address, ready_probe
from .detection import PORT, DbNode
from .scope import CloudantDb

SEARCH_FEATURES = ("search", "nouveau")


def contents(db: CloudantDb) -> BackupContents:
    """Return the node's paths and its cluster. Raises FleetError if it cannot be backed up."""
    if not db.is_couchdb:
        remedy = "unset fleet_backup_dir for this host, and replicate its databases to another cluster"
        raise FleetError("A full backup of Cloudant Local is not supported", remedy=remedy)
    members = _members(db.node)
    server = db.node["server"] or {}
    version = db.node["running"]
    found = db.host.call(CLOUDANT_CONFIG_INFO, etc_dir=db.etc_dir, version=version, locate=True)["locations"]
    address = {"host": reachable_address(found["bind_address"]), "port": found["port"] or PORT}
    described: BackupContents = {
        "product": "couchdb",
        "version": version,
        "data": found["data"],
        "configuration": found["configuration"],
        "supporting": found["supporting"],
        "server": {
            "service": db.service,
            "ready": ready_probe(address, version, db.ready_timeout),
            "log_file": found["log_file"],
            "members": members,
            "node": db.node["name"],
            "etc_dir": db.etc_dir,
            "has_search": any(feature in SEARCH_FEATURES for feature in server.get("features", ())),
        },
    }
    # Once for the cluster, and not yet for the survey of the backup's size. The files matter more than the record.
    if db.host.name == members[0] and db.fleet.backup_survey:
        with suppress(FleetError):
            connection = {"host": db.endpoint["host"], **db.api_options}
            described["server"]["replications"] = replications.survey(db.api_client, connection)
    return described


def _members(node: DbNode) -> list[str]:
    """Return the inventory names of the cluster, which must have as many members."""
    if not node["server"] and not node["service"]["active"]:
        remedy = "start it. If it does not start, save its data and configuration directories with cp -a"
        raise FleetError("CouchDB is not running, and its backup needs the server's process", remedy=remedy)
    if not node["server"]:
        problem = error_in(node["api"], key="message").description
        remedy = (
            "check that the server runs, and cloudant_db_host, cloudant_db_admin_user and cloudant_db_admin_password"
        )
        raise FleetError(f"The cluster's members cannot be listed: {problem}", remedy=remedy)
    members = node["server"]["membership"]["cluster_nodes"]
    hosts = sorted(node["hosts"])
    if len(members) != len(hosts):
        raise FleetError(
            f"The cluster has {plural(len(members), 'member')} ({name_list(members)}), "
            f"but the inventory gives it {plural(len(hosts), 'host')} ({name_list(hosts)})",
            remedy="list every member in the inventory, with readable variables and a fleet_cluster that only they have",
        )
    return hosts


def prove(db: CloudantDb, copied: CopiedBackup) -> BackupProof:
    """Return the result of the trial, which node_backup has run after the copy. Without one, compare the shard map."""
    proof = copied["proof"]
    if proof["method"] == "started" or proof.get("damage"):
        return proof
    try:
        missing = _missing_shards(db, copied)
    except FleetError as error:
        return {**proof, "unchecked": f"whether every shard has a file. {error.problem}"}
    if not missing:
        return proof
    remedy = "repeat the backup if a shard was split or moved meanwhile. Otherwise " + damage.RESTORE
    return {**proof, "damage": [damage.loss(f"These shards have no file: {name_list(missing)}", remedy)]}


def _missing_shards(db: CloudantDb, copied: CopiedBackup) -> list[str]:
    """Return the shards that the server's map gives this node, and that the backup lacks."""
    recording = db.host.call(CLOUDANT_COPIES_INFO, sample=True, **db.local_options)["copies"]
    mapped = shards_of_node(recording["maps"], recording["name"], only_unreplicated=False)
    saved = db.host.call(CLOUDANT_COPIES_INFO, database_dir=copied["data"]["database"])["sequences"]
    return [shard for shard in mapped if shard not in saved and not is_newer(f"{shard}.couch", copied["began"])]
