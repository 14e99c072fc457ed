# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - >-
    The verification of InfluxDB compares the snapshot with the files at the moment when the server accepts connections. Its cost follows files
    and series instead of values, whatever the server compacts meanwhile. No process records clients' writes any longer, and the notes no longer
    count later deletes and overwrites. In large shards, the number of values includes those that a compaction has yet to remove.
  - >-
    influxdb_data_check, influxdb_data_verify - use idle cores, print progress inside a shard, and continue after an interruption. Add ``workers``,
    ``bandwidth`` and ``checkpoint``, and the variables ``fleet_workers`` and ``fleet_bandwidth``.
  - >-
    influxdb_transfer, influxdb_compare - cold shards go to InfluxDB Cluster as files, through the data nodes' cluster port, and are verified by
    checksum and by queries. Set ``influxdb_to_enterprise_transfer`` or ``influxdb_to_enterprise_compare`` to ``values`` to work by value.
  - The plan for an upgrade or migration of InfluxDB estimates its duration and downtime in the finding ``estimate``.
bugfixes:
  - The queries of the data check and verification no longer name every series, which flooded the server's log.
