# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Creates target databases with the source's properties, and copies the metadata that replication does not carry.

Until a target has been verified, it gets the source's limits, security object and _local documents. Afterwards
applications may be using it, so it keeps its security object, and what the baseline shows to have changed there is
never overwritten. No _local document is deleted.

Whatever is written is read back, because the target can acknowledge a request and apply something else. For a _local
document, that shows only that the write had an effect. couchdb_compare compares the content.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import itertools

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, name_list
from ..._version_rules.couchdb import LOCKED_USERS_SECURITY, PARTITIONS
from ..api import pair
from ..api.api import url_path
from ..api.client import Client  # noqa: F401
from ..api.names import USERS
from ..compare.metadata import (
    LIMITS,
    Metadata,
    differing_properties,
    effective_security,
    layout,
    local_documents,
    properties,
)
from ..compare.view_digest import hashed, is_partitioned
from . import finish_marker

SPEC = pair.spec(parallel=10, baselines={"type": "dict", "default": {}}, force=finish_marker.FORCE)
BATCH = 100
"""_local documents per write."""


def copy(params, connect, check_mode):
    # type: (dict[str, t.Any], pair.Connect, bool) -> dict[str, t.Any]
    """Return the result of couchdb_metadata."""

    def copy_database(options, _report):
        # type: (dict[str, t.Any], pair.Report) -> dict[str, t.Any]
        baseline = options["baselines"].get(options["database"])
        source = connect(options["source"])
        target = connect(options["target"])
        return MetadataCopy(source, target, pair.databases(options), baseline).run(
            check_mode, bool(options.get("force"))
        )

    return pair.for_each(params, copy_database)


def create_target(source, target, databases, check_mode):
    # type: (Client, Client, pair.DatabaseNames, bool) -> None
    """Create the target database if it is missing. Fail if it is not, or cannot be, partitioned like the source."""
    source_info = source.database(databases.source)
    target_info = target.find(url_path(databases.target))
    if not _can_match_partitioning(source_info, target, target_info):
        problem = "Only one of {0} and {1} is partitioned".format(
            source.address(databases.source), target.address(databases.target)
        )
        remedy = "delete the target database, which cannot be converted, and run again. Partitions need CouchDB 3"
        raise FleetError(problem, remedy=remedy, reason="properties")
    if not target_info and not check_mode:
        _create_like_source(source, target, databases, source_info)


def _can_match_partitioning(source_info, target, target_info):
    # type: (dict[str, t.Any], Client, t.Optional[dict[str, t.Any]]) -> bool
    """Return whether the target database is partitioned like the source or, if it is missing, can be created so."""
    if target_info:
        return is_partitioned(target_info) == is_partitioned(source_info)
    if is_partitioned(source_info):
        return PARTITIONS.applies_to(target.api())
    return True


def _create_like_source(source, target, databases, source_info):
    # type: (Client, Client, pair.DatabaseNames, dict[str, t.Any]) -> None
    """Create the target database with the source's partitioning, number of shards and limits, and read them back."""
    source_layout = layout(source_info)
    options = []
    if is_partitioned(source_info):
        options.append("partitioned=true")
    if "q" in source_layout:
        options.append("q={0}".format(source_layout["q"]))
    target.request("PUT", url_path(databases.target) + "?" + "&".join(options))

    # The limits are set at once, because _revs_limit truncates histories as they arrive.
    wanted = properties(source, databases.source, source_info)
    for limit, first_version in LIMITS:
        if limit in wanted and target.api() >= first_version:
            target.request("PUT", url_path(databases.target, limit), wanted[limit])

    target_info = target.database(databases.target)
    differing = differing_properties(wanted, properties(target, databases.target, target_info))
    if "q" in source_layout and layout(target_info).get("q") != source_layout["q"]:
        differing.append("q")
    if differing:
        raise not_stored(target, databases.target, differing, "delete that database")


def not_stored(target, database, names, remedy="check the target's log"):
    # type: (Client, str, list[str], str) -> FleetError
    """Return the error for what the target acknowledged, and does not return when it is read back."""
    problem = "{0} does not return what was written to it: {1}".format(target.address(database), name_list(names))
    return FleetError(problem, remedy=remedy + ", and run again", reason="server")


class MetadataCopy(object):
    """Copies the metadata of one database.

    baseline is the source's mark at the last verification, {} if that is unknown, and None if there was none.
    """

    def __init__(self, source, target, databases, baseline):
        # type: (Client, Client, pair.DatabaseNames, t.Optional[dict[str, t.Any]]) -> None
        self._source = source
        self._target = target
        self._databases = databases
        self._was_verified = baseline is not None
        self._baseline = baseline or {}
        # Both are from before the copy.
        self._in_source = Metadata(source, databases.source)
        self._in_target = Metadata(target, databases.target)

    def run(self, check_mode, force):
        # type: (bool, bool) -> dict[str, t.Any]
        """Copy what differs and may be overwritten. Return the limits, the number of _local documents, and security."""
        limits = self._limits_to_copy()
        local_ids = self._local_ids_to_copy()
        copies_security = self._should_copy_security()
        changed = bool(limits or copies_security or local_ids)
        if changed and not force:
            finish_marker.require_unfinished(self._source, self._target, self._databases)
        if not check_mode:
            self._write(copies_security, limits, local_ids)
        return {
            "changed": changed,
            "limits": limits,
            "security": copies_security,
            "local": len(local_ids),
        }

    def _limits_to_copy(self):
        # type: () -> list[str]
        differing = differing_properties(self._in_source.properties, self._in_target.properties)
        changed_in_target = differing_properties(self._baseline.get("properties", {}), self._in_target.properties)
        return [name for name in differing if name not in changed_in_target and name != "partitioned"]

    def _should_copy_security(self):
        # type: () -> bool
        if self._was_verified:
            return False
        if self._in_source.mark()["security"] == self._in_target.mark()["security"]:
            return False
        if self._databases.target == USERS and LOCKED_USERS_SECURITY.applies_to(self._target.api()):
            return self._target.config("_local", "couchdb", "users_db_security_editable") == "true"
        return True

    def _local_ids_to_copy(self):
        # type: () -> set[str]
        source_hashes = self._in_source.local or {}
        target_hashes = self._in_target.local or {}
        # The baseline has one hash of all _local documents, so it does not show which of them changed.
        verified_hash = self._baseline.get("local")
        may_overwrite = not self._was_verified or self._in_target.mark()["local"] == verified_hash
        if may_overwrite:
            return {name for name in source_hashes if source_hashes[name] != target_hashes.get(name)}
        has_source_changed = self._in_source.mark()["local"] != verified_hash
        if has_source_changed:
            return set(source_hashes) - set(target_hashes)
        return set()

    def _write(self, copies_security, limits, local_ids):
        # type: (bool, list[str], set[str]) -> None
        """Write to the target, and fail unless it then returns what was written."""
        database = self._databases.target
        if copies_security:
            self._target.set_security(database, self._in_source.security)
        for limit in limits:
            self._target.request("PUT", url_path(database, limit), self._in_source.properties[limit])
        changed_ids = set()  # type: set[str]
        if local_ids:
            changed_ids = self._write_local_documents(local_ids)
        if not (copies_security or limits or changed_ids):
            return
        lost = self._target.read_back(lambda: self._lost_writes(copies_security, limits, changed_ids))
        if lost:
            raise not_stored(self._target, database, lost)

    def _write_local_documents(self, local_ids):
        # type: (set[str]) -> set[str]
        """Copy _local documents, and return the ids of those that changed the target."""
        changed_ids = set()  # type: set[str]
        earlier_hashes = self._in_target.local or {}
        documents = (body for body in local_documents(self._source, self._databases.source) if body["_id"] in local_ids)
        while True:
            batch = list(itertools.islice(documents, BATCH))
            if not batch:
                return changed_ids
            self._target.write(self._databases.target, batch)
            # Clients may have changed the source since it was first read.
            changed_ids.update(body["_id"] for body in batch if hashed(body) != earlier_hashes.get(body["_id"]))

    def _lost_writes(self, has_copied_security, limits, local_ids):
        # type: (bool, list[str], set[str]) -> list[str]
        """Return the names of what was written, and what the target does not return."""
        stored = Metadata(self._target, self._databases.target)
        lost = [limit for limit in limits if stored.properties[limit] != self._in_source.properties[limit]]
        if has_copied_security and effective_security(stored.security) != effective_security(self._in_source.security):
            lost.append("_security")
        if stored.local is not None:
            # Applications may have changed a document since, so only a write without effect counts.
            earlier_hashes = self._in_target.local or {}
            lost += sorted(name for name in local_ids if stored.local.get(name) == earlier_hashes.get(name))
        return lost
