# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - influxdb_enterprise - new playbook and role for rolling upgrades and rollbacks of InfluxDB Enterprise and InfluxDB Cluster.
  - haproxy_server - new module that drains and enables an HAProxy server.
  - influxdb_cluster_backup - new module that takes and verifies a full backup of an InfluxDB Enterprise cluster.
  - influxdb_cluster_member - new module that adds and removes meta and data nodes.
  - influxdb_cluster_restore - new module that restores a full backup into an empty cluster and checks every shard.
  - influxdb_cluster_shard - new module that copies a shard to a data node, or removes a replica other than the last.
  - influxdb_cluster_truncate - new module that truncates the hot shards of a cluster.
  - influxdb_hinted_handoff_info - new module that reports the hinted handoff queues of data nodes.
bugfixes:
  - node_info - no longer reports changed arguments for a service that is started by a script.
  - influxdb_cluster_info - no longer reports a member as down when the meta nodes briefly lack its version.
