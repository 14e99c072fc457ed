# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - >-
    The ready timeouts, ``fleet_swap_timeout``, ``influxdb_legacy_migration_timeout``, ``influxdb_enterprise_handoff_limit`` and
    ``cloudant_db_sync_limit`` count from the last sign of progress. A server that is still opening its shards is no longer rolled back.
  - >-
    node_swap, influxdb_migrate_data, cloudant_sync, influxdb_transfer, influxdb_compare, influxdb_backup, influxdb_cluster_backup,
    influxdb_cluster_restore - by default, only a lack of progress causes a timeout. A ``limit`` or ``timeout`` that you set limits the total time.
  - node_swap, influxdb_migrate_data, cloudant_sync, influxdb_hinted_handoff_info - add ``stall_timeout``.
  - A swap, trial, transfer, comparison or migration from InfluxDB 0.7 prints its progress or the elapsed time at least every 10 seconds.
