# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lab fleets of Cloudant Local."""

from __future__ import annotations

import hashlib
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any, ClassVar

import pytest
import yaml
from conftest import Fleet
from runs import Run

from dbfleet_lab.clients.couchdb_api import Couch
from dbfleet_lab.datasets.couch_fixture import ADMIN

OLD, NEW = "1.0.0.5", "1.1.0"


@dataclass
class Local(Fleet):
    """Nodes of Cloudant Local, and its balancers."""

    playbook: ClassVar[str] = "cloudant_db"
    release: ClassVar[tuple[str, str]] = (NEW, "cloudant-1.1.0-984-debian12-x86_64.bin")
    processes: ClassVar[str] = "pgrep -u cloudant"

    def target(self) -> dict[str, Any]:
        target = super().target()
        installer = target["fleet_package"]
        installer["sha256"] = hashlib.sha256(Path(installer["file"]).read_bytes()).hexdigest()
        return target

    def couch(self, node: str) -> Couch:
        return Couch(self.address(node), ADMIN)

    def versions(self) -> list[str]:
        return [self.couch(node).get()["vendor"]["version"] for node in self.hosts]

    def up(self) -> list[str]:
        return [self.couch(node).up()["status"] for node in self.hosts]

    def documents(self) -> list[Any]:
        return [
            [self.couch(node).get(name)["doc_count"] for name in ("metrics/east", "accounts")] for node in self.hosts
        ]

    def left_behind(self) -> str:
        return "".join(
            self.sh(node, "cd /var/lib/dbfleet && ls -d lock 2>/dev/null; grep -so cloudant_.b change.json || true")
            for node in self.inventoried()
        )

    def inventoried(self) -> list[str]:
        groups = yaml.safe_load(self.inventory.read_text(encoding="utf-8"))
        return [host for group in ("cloudant_db", "cloudant_lb") for host in groups.get(group, {}).get("hosts", {})]


@pytest.fixture
def local(fleet: Callable[..., Fleet]) -> Callable[..., Local]:
    """Start nodes of Cloudant Local whose traffic is off, for one test."""

    def start(*options: str, **variables: Any) -> Local:
        usual = {"fleet_accept": ["one-way", "weatherreport"], "cloudant_db_traffic_is_off": True}
        found = fleet("--product", "cloudant", *options, kind=Local, **{**usual, **variables})
        assert isinstance(found, Local)
        return found

    return start


def done(one: Local, run: Run) -> None:
    assert run.code == 0, run.text
    assert one.versions() == [NEW] * len(one.hosts)
    assert one.up() == ["ok"] * len(one.hosts)
    assert one.left_behind() == ""
