# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Predicts, records and compares a node's service."""

from __future__ import annotations

from typing import Any

from ...._records.change import Service
from ...._records.packages import StagedPackage
from ...._steps.host import Host
from ...._steps.modules import NODE_SERVICE
from ..checks import may_be_mixed
from ..scope import ClusterNode


def _call_node_service(db: ClusterNode, host: Host, **options: Any) -> Service:
    if options["state"] == "compared" and db.is_data_node:
        options["mixed_versions"] = may_be_mixed(db.cluster_info)
    return host.call(NODE_SERVICE, product=db.observer, **db.service_names, **db.local_options, **options)


def predict_service(db: ClusterNode, staged: StagedPackage) -> None:
    """Check that a staged package reads the settings with the same effect."""
    target = {"version": staged["version"], "package": staged["path"]}
    forecast = _call_node_service(db, db.host, state="predicted", target=target)
    db.fleet.findings += forecast["findings"]
    db.announced = forecast["announced"]


def observe_service(db: ClusterNode, state: str, **options: Any) -> None:
    """Record or compare the service of the planned change."""
    fleet = db.fleet
    options.setdefault("announced", db.announced)
    fleet.service = _call_node_service(
        db,
        db.host,
        state=state,
        backup_dir=fleet.backup_dir,
        accept=fleet.accept,
        clients=fleet.client_options if db.is_data_node else None,
        **options,
    )


def preview_comparison(db: ClusterNode, change_id: str) -> Service:
    """Return the comparison of the service with the baseline of a change, and leave that change unverified."""
    backup_dir = db.fleet.backup_dir_of(change_id)
    return _call_node_service(db, db.host.dry_run, state="compared", backup_dir=backup_dir, accept=db.fleet.accept)
