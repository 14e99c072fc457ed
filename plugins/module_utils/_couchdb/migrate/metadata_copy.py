# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Creates target databases with the source's properties, and copies the metadata that replication does not carry.

Whatever is written is read back, because the target can acknowledge a request and apply something else.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import itertools

from ..._errors import FleetError, name_list
from ..api import pair
from ..api.api import url_path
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

try:
    from typing import Any, Callable, Dict, List, Optional, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SPEC = pair.spec(10, baselines={"type": "dict", "default": {}})
PARTITIONS = (3, 0)
BATCH = 100


def create_target(source, target, databases, check_mode):
    # type: (Any, Any, Tuple[str, str], bool) -> None
    """Create the target if it is missing. The limits are set at once, because _revs_limit truncates histories as they arrive."""
    info, existing = source.database(databases[0]), target.find(url_path(databases[1]))
    partitioned = is_partitioned(info)
    if partitioned != (is_partitioned(existing) if existing else partitioned and target.api() >= PARTITIONS):
        raise FleetError(
            "Only one of {0} and {1} is partitioned".format(source.address(databases[0]), target.address(databases[1])),
            remedy="delete the target database, which cannot be converted, and run again. Partitions need CouchDB 3",
            reason="properties",
        )
    if existing or check_mode:
        return
    options = []
    if partitioned:
        options.append("partitioned=true")
    if "q" in layout(info):
        options.append("q={0}".format(layout(info)["q"]))
    target.request("PUT", url_path(databases[1]) + "?" + "&".join(options))
    wanted = properties(source, databases[0], info)
    for name, since in LIMITS:
        if name in wanted and target.api() >= since:
            target.request("PUT", url_path(databases[1], name), wanted[name])
    created = target.database(databases[1])
    differing = differing_properties(wanted, properties(target, databases[1], created))
    if "q" in layout(info) and layout(created).get("q") != layout(info)["q"]:
        differing.append("q")
    if differing:
        raise not_stored(target, databases[1], differing, "delete that database")


def not_stored(target, database, names, remedy="check the target's log"):
    # type: (Any, str, List[str], str) -> FleetError
    """Return the error for what the target acknowledged, and does not return when it is read back."""
    problem = "{0} does not return what was written to it: {1}".format(target.address(database), name_list(names))
    return FleetError(problem, remedy=remedy + ", and run again", reason="server")


class MetadataCopy(object):
    """Copies the metadata of one database.

    baseline is the source's mark at the last verification, {} if that is unknown, and None if there was no verification.
    Applications may be using a verified target, so what was changed there is never overwritten.
    """

    def __init__(self, source, target, databases, baseline):
        # type: (Any, Any, Tuple[str, str], Optional[Dict[str, Any]]) -> None
        self._source, self._target = source, target
        self._databases = databases
        self._baseline = baseline
        self._old, self._new = Metadata(source, databases[0]), Metadata(target, databases[1])

    def run(self, check_mode):
        # type: (bool) -> Dict[str, Any]
        limits, local = self._limits(), self._local_ids()
        security = (
            self._baseline is None
            and self._old.mark()["security"] != self._new.mark()["security"]
            and self._is_editable()
        )
        if not check_mode:
            if security:
                self._target.set_security(self._databases[1], self._old.security)
            for name in limits:
                self._target.request("PUT", url_path(self._databases[1], name), self._old.properties[name])
            written = set()  # type: Set[str]
            if local:
                written = self._write_local(local)
            if security or limits or written:
                differing = self._target.read_back(lambda: self._not_stored(security, limits, written))
                if differing:
                    raise not_stored(self._target, self._databases[1], differing)
        return {
            "changed": bool(limits or security or local),
            "limits": limits,
            "security": security,
            "local": len(local),
        }

    def _limits(self):
        # type: () -> List[str]
        changed_in_target = differing_properties((self._baseline or {}).get("properties", {}), self._new.properties)
        return sorted(
            set(differing_properties(self._old.properties, self._new.properties))
            - set(changed_in_target)
            - {"partitioned"}
        )

    def _is_editable(self):
        # type: () -> bool
        if self._databases[1] != USERS or self._target.api() < (3, 0):
            return True
        return self._target.config("_local", "couchdb", "users_db_security_editable") == "true"

    def _local_ids(self):
        # type: () -> Set[str]
        old, new = self._old.local or {}, self._new.local or {}
        if self._baseline is None or self._baseline.get("local") == self._new.mark()["local"]:
            return {name for name in old if old[name] != new.get(name)}
        return set() if self._baseline.get("local") == self._old.mark()["local"] else set(old) - set(new)

    def _write_local(self, names):
        # type: (Set[str]) -> Set[str]
        """Copy _local documents, and return the ids of those that changed the target. Clients may have changed the source since."""
        written = set()  # type: Set[str]
        earlier = self._new.local or {}
        documents = (body for body in local_documents(self._source, self._databases[0]) if body["_id"] in names)
        for batch in iter(lambda: list(itertools.islice(documents, BATCH)), []):
            self._target.write(self._databases[1], batch)
            written.update(body["_id"] for body in batch if hashed(body) != earlier.get(body["_id"]))
        return written

    def _not_stored(self, has_security, limits, local_ids):
        # type: (bool, List[str], Set[str]) -> List[str]
        """Return the names of what was written, and what the target does not return."""
        stored = Metadata(self._target, self._databases[1])
        differing = [name for name in limits if stored.properties[name] != self._old.properties[name]]
        if has_security and effective_security(stored.security) != effective_security(self._old.security):
            differing.append("_security")
        if stored.local is not None:
            # Applications may have changed a document since, so only a write without effect counts. couchdb_compare sees the rest.
            earlier = self._new.local or {}
            differing += sorted(name for name in local_ids if stored.local.get(name) == earlier.get(name))
        return differing


def copy(params, connect, check_mode):
    # type: (Dict[str, Any], Callable[[Dict[str, Any]], Any], bool) -> Dict[str, Any]
    """Return the result of couchdb_metadata."""

    def copy_one(one, _report):
        # type: (Dict[str, Any], Any) -> Dict[str, Any]
        baseline = one["baselines"].get(one["database"])
        return MetadataCopy(connect(one["source"]), connect(one["target"]), pair.databases(one), baseline).run(
            check_mode
        )

    return pair.for_each(params, copy_one)
