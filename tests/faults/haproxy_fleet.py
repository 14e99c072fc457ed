# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A pair of load balancers with a virtual address."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import yaml
from conftest import Fleet, packages
from runs import Run


def package(version: str, folder: str = ".") -> dict[str, str]:
    return {"file": str(packages() / folder / f"haproxy_{version}_amd64.deb")}


def start(fleet: Callable[..., Fleet]) -> Fleet:
    """Start two balancers in front of one database node, set up for an upgrade to the later version."""
    return fleet(
        *["--product", "couchdb", "--balancers", "2", "--data", "none"],
        fleet_target_version="2.6.13",
        fleet_package=package("2.6.13"),
        fleet_rollback_package=package("2.6.12"),
    )


def upgrade(pair: Fleet, **extra: Any) -> Run:
    return pair.run(playbook="cloudant_lb", **extra)


def version(pair: Fleet, node: str) -> str:
    """Return the running version, as reported by its binary."""
    return pair.sh(node, "/proc/$(systemctl show haproxy -P MainPID)/exe -v").split()[2].split("-")[0]


def running(pair: Fleet, node: str) -> list[str]:
    return pair.sh(node, "systemctl is-active haproxy keepalived || true").split()


def holds(pair: Fleet, node: str) -> bool:
    return f"inet {address(pair)}/" in pair.sh(node, "ip -o addr show")


def address(pair: Fleet) -> str:
    inventory = yaml.safe_load(pair.inventory.read_text(encoding="utf-8"))
    return str(inventory["cloudant_lb"]["vars"]["cloudant_lb_virtual_address"])
