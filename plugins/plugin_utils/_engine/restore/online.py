# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The procedure for InfluxDB Enterprise, whose own tool restores the data into the running cluster."""

from __future__ import annotations

from ....module_utils._errors import FleetError
from ..._products.influxdb_enterprise.steps import cluster_restore
from ..._records import Finding
from . import common, drill, machine, wording
from .procedure import Procedure
from .scope import Restore


def check(node: Restore) -> None:
    manifest = node.found["manifest"]
    if machine.has_other_names(node):  # the backup has the address of the original's meta node
        raise FleetError(
            f"The backup belongs to {manifest['host']}, with the host name {manifest['hostname']},"
            " and InfluxDB Enterprise is restored only under its own names",
            remedy="give this machine both names, or run influxd-ctl restore yourself",
            reason="foreign",
        )
    node.found = {**node.found, "restored": not cluster_restore.is_needed(node, node.found)}


def refuse_drill(node: Restore) -> None:
    if node.wants_drill:
        raise drill.refusal(
            "InfluxDB Enterprise is restored into its running cluster, which cannot be held",
            remedy="unset fleet_restore_drill, and use a cluster that cannot reach the original's peers",
        )


def loss(node: Restore) -> list[Finding]:
    return [wording.loss(node, ["influxd-ctl replaces the metadata and _internal, and does not restore subscriptions"])]


def reach(node: Restore, state: str) -> None:
    if state == "replaced":
        cluster_restore.restore(node, node.found)
    node.steps += [state]


def already_done(node: Restore) -> str:
    return wording.already_restored(node.found, "drop its databases first")


def after_failure(node: Restore) -> None:
    if "started" in node.steps:
        node.notes += [wording.success(node)]


PROCEDURE = Procedure(
    choice=[common.choose_with_members, check],
    requirements=[common.require_same_choice, refuse_drill],
    needs_decisions=common.loses_data,
    decisions=[loss, common.about_backup],
    preparation=[lambda node: reach(node, "prepared"), common.take_turn],
    follow_up=[],
    subject=wording.subject,
    success=wording.success,
    already_done=already_done,
    after_failure=after_failure,
    reach=reach,
)
