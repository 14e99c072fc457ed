# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Steps that check and stage the installer of Cloudant Local, for database nodes and load balancers."""

from __future__ import annotations

import posixpath

from ..._node.fleet import Fleet
from ..._node.packages import stage_installer
from ..._records import Facts
from ..._records.packages import PackageInfo
from ..._steps.modules import CLOUDANT_INSTALL
from .local import of_installer


def check(fleet: Fleet, candidate: PackageInfo) -> None:
    """Add the findings about the installer. candidate is its result of fleet_package."""
    fact_names = ["ansible_distribution", "ansible_distribution_major_version", "ansible_os_family"]
    setup = fleet.host.call("ansible.builtin.setup", gather_subset=["distribution"], filter=fact_names)
    fleet.findings += of_installer(candidate, fleet.variables["fleet_package"], setup["ansible_facts"])


def stage(fleet: Fleet, kind: str) -> None:
    """Copy the installer to the node, and require that a dry run of the installation passes."""
    stage_installer(fleet)
    fleet.staged_detail = f"{posixpath.basename(fleet.installer)}, no rollback"
    # The dry run finds a mismatched host name or an unhashed password while the old version still serves.
    fleet.host.dry_run.call(CLOUDANT_INSTALL, **options(fleet, kind, fleet.installer))


def options(fleet: Fleet, kind: str, path: str) -> Facts:
    """Return the options of cloudant_install. kind is "db" or "lb", and path the installer's on the node."""
    return {
        "kind": kind,
        "id": fleet.plan_node["backup_id"],
        "version": fleet.plan_node["to"],
        "installer": path,
        "state_dir": fleet.state_dir,
    }
