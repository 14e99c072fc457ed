# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The record of the load balancers of Cloudant Local and Apache CouchDB."""

from __future__ import annotations

from collections.abc import Iterator

from ..._node.product import (
    Health,
    Installation,
    Product,
    Restarter,
    degraded_by,
    package_footprint,
    summary_of,
    swap_footprint,
)
from ..._node.restart import HOOK
from ..._records import Facts
from ..cloudant.local import installer_footprint
from .scope import Balancer
from .steps import change, failover, inspection, keepalived, plain_restart

STOPS_KEEPALIVED = "Stops keepalived during the change, so that another balancer takes the virtual address"


def footprint(facts: Facts) -> Iterator[str]:
    """List what a change does to the balancer besides installing the package."""
    yield STOPS_KEEPALIVED
    if summary_of(facts).get("product") == "cloudant":
        yield from installer_footprint()
    else:
        yield from package_footprint(facts)


def rollback_footprint(facts: Facts) -> Iterator[str]:
    """List what a rollback does to the balancer besides installing the old package."""
    yield STOPS_KEEPALIVED
    yield from swap_footprint(facts)


def restart_footprint(facts: Facts) -> Iterator[str]:
    yield STOPS_KEEPALIVED
    if HOOK in facts.get("fleet_hook_files", ()):
        yield "Defers the start of keepalived until the verification, with a drop-in and a timer in /etc/systemd/system"


def health(node: Facts) -> Health:
    """Judge a running balancer for the playbook status: it must be in service, with a valid configuration."""
    if node["mark"]:
        return degraded_by("The load balancer is out of service")
    return degraded_by(node["config_error"])


PRODUCT = Product(
    name="cloudant_lb",
    scope=Balancer,
    steps=(
        inspection.detect,
        inspection.find_peers,
        inspection.preflight,
        change.prepare_change,
        failover.stop_watch,
        failover.mark_out_of_service,
        keepalived.stop_keepalived,
        failover.stop_haproxy,
        failover.wait_for_failover,
        failover.require_failover,
        failover.start_haproxy,
        failover.compare_service,
        keepalived.start_keepalived,
        failover.wait_for_failback,
        failover.mark_in_service,
        change.stage,
        change.stage_rollback,
        change.back_up,
        change.install,
        change.note_moved_address,
        change.record_error,
        change.fail_upgrade,
        change.verify_version,
        change.verify,
        change.continue_if_automatic,
        change.roll_back,
        change.verify_restored_version,
        change.fail_rollback,
        failover.start_watch,
        plain_restart.record_restart_baseline,
        plain_restart.fail_restart,
    ),
    footprint=footprint,
    rollback_footprint=rollback_footprint,
    restart_footprint=restart_footprint,
    restarter=Restarter(plain_restart.stop_for_hook, plain_restart.restart_server),
    can_stay_out=lambda _facts, _direction: True,
    has_failed_over=lambda facts: bool(facts.get("cloudant_lb_is_out")),
    ready_probe=lambda lb: lb.ready_probe,
    installations=[
        Installation("cloudant (load balancer)", "cloudant-lbnode", "haproxy", "haproxy"),
        Installation("haproxy", "haproxy", "haproxy", "haproxy"),
    ],
    health=health,
)
