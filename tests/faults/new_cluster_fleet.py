# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An old and a new CouchDB cluster, for the migration between them."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, ClassVar

import pytest
import yaml
from conftest import Fleet
from couchdb_fleet import Cluster

from dbfleet_lab.clients.couchdb_api import Couch
from dbfleet_lab.datasets.couch_fixture import ADMIN, load

OLD, NEW = "db1", "db2"
FORBIDS = "function (newDoc, oldDoc, userCtx) { if (newDoc.changed) throw({forbidden: 'nothing that was changed'}); }"
OFF: dict[str, Any] = {"cloudant_to_new_cluster_writes_are_off": True}
FINISH: dict[str, Any] = {"cloudant_to_new_cluster_finish": True}


class Move(Cluster):
    """A node that is the old cluster, with data, and one that is the new cluster."""

    playbook: ClassVar[str] = "cloudant_to_new_cluster"

    @property
    def hosts(self) -> dict[str, dict[str, Any]]:
        inventory = yaml.safe_load(self.inventory.read_text(encoding="utf-8"))
        found: dict[str, dict[str, Any]] = inventory["cloudant_db"]["hosts"]
        return found

    @property
    def old(self) -> Couch:
        return self.couch(OLD)

    @property
    def new(self) -> Couch:
        return self.couch(NEW)

    def jobs(self) -> list[str]:
        """Return the replication jobs configured on the new cluster."""
        return [
            row["id"] for row in self.new.get("_replicator", "_all_docs")["rows"] if row["id"].startswith("dbfleet")
        ]

    def revisions(self, couch: Couch, database: str) -> dict[str, Any]:
        return {row["id"]: row["changes"] for row in couch.get(database, "_changes")["results"]}

    def is_moved(self, *databases: str) -> None:
        """Assert that the new cluster holds what the old one does."""
        for name in databases or ("metrics/east", "odd_$()+-/name", "accounts", "empty"):
            assert self.revisions(self.new, name) == self.revisions(self.old, name)


@pytest.fixture
def move(fleet: Callable[..., Fleet]) -> Move:
    """An old cluster with data, and an empty new one."""
    variables = {
        "cloudant_new_admin_user": ADMIN[0],
        "cloudant_new_admin_password": ADMIN[1],
        "cloudant_to_new_cluster_watch": 2,
    }
    options = ("--product", "couchdb", "--nodes", "2", "--cluster", "old,new", "--data", "none")
    found = fleet(*options, kind=Move, **variables)
    assert isinstance(found, Move)
    with found.inventory.open("a", encoding="utf-8") as inventory:
        inventory.write(f"cloudant_new:\n  hosts:\n    {NEW}: {{}}\n")
    load(found.old)
    return found
