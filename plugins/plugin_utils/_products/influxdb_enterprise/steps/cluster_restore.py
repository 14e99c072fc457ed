# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The last step of the vendor's downgrade, for the playbook restore: influxd-ctl restore into a running, empty cluster.

It changes no package or configuration, and drops nothing. Each function takes what node_restore has found on the node.
"""

from __future__ import annotations

from .....module_utils._errors import FleetError
from .....module_utils._release import number
from ...._node.fleet import Fleet
from ...._records import Facts
from ...._steps.host import Host

DUMP = "cluster"
"""The directory of influxd-ctl's files, in the backup of one meta node."""


def is_needed(fleet: Fleet, found: Facts) -> bool:
    """Check the node and the backup, and return whether this node has data to restore."""
    version = number(found["manifest"]["version"])
    installed = number(found["current"]["version"])
    if installed != version:
        raise FleetError(
            f"The backup {found['name']} is of version {version}, and the node has {installed or 'none'}",
            remedy="run dbfleet.upgrade.rollback first, or set up an empty cluster with the backup's packages and configuration",
            reason="package",
        )
    return _call(fleet.host.dry_run, fleet, found)


def restore(fleet: Fleet, found: Facts) -> None:
    _call(fleet.host, fleet, found)


def _call(host: Host, fleet: Fleet, found: Facts) -> bool:
    connection = found["manifest"]["server"].get("influxd_ctl")
    if not connection:
        return False
    try:
        result = host.call(
            "influxdb_cluster_restore",
            backup=f"{found['path']}/{DUMP}",
            username=fleet.variables.get("influxdb_enterprise_admin_user") or None,
            password=fleet.variables.get("influxdb_enterprise_admin_password") or None,
            accept=fleet.accept,
            **connection,
        )
    except FleetError as error:
        if error.facts.get("reason") != "not-empty":
            raise
        raise FleetError(
            f"{error.problem}. influxd-ctl restores only into an empty cluster, and this playbook drops nothing",
            remedy="stop the writers, save the current data with dbfleet.upgrade.backup, and drop the databases."
            f" Then run again with -e fleet_backup_name={found['name']}",
            reason="not-empty",
        ) from error
    return bool(result["changed"])
