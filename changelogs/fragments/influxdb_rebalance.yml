# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - influxdb_rebalance - new playbook and role that distribute a cluster's shards over its data nodes.
  - influxdb_cluster_rebalance - new module that plans and runs the shard copies of a rebalance.
bugfixes:
  - influxdb_cluster_shard - discards a new replica if the shard had writes or deletes during the copy.
  - influxdb_fingerprint - recounts before it reports a loss, because InfluxDB Cluster sometimes omits values if a data node has none for that time.
