# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
requires_ansible: ">=2.16.0"

plugin_routing:
  # Do not add action redirects for these: from ansible-core 2.19 on, the modules would lose their module_defaults.
  modules:
    cloudant_cluster_info: {action_plugin: dbfleet.upgrade.api}
    cloudant_maintenance: {action_plugin: dbfleet.upgrade.api}
    cloudant_node_info: {action_plugin: dbfleet.upgrade.api}
    couchdb_info: {action_plugin: dbfleet.upgrade.api}
    couchdb_maintenance: {action_plugin: dbfleet.upgrade.api}
    couchdb_metadata: {action_plugin: dbfleet.upgrade.api}
    couchdb_security: {action_plugin: dbfleet.upgrade.api}
    haproxy_info: {action_plugin: dbfleet.upgrade.api}
    haproxy_server: {action_plugin: dbfleet.upgrade.api}
    influxdb_cluster_info: {action_plugin: dbfleet.upgrade.api}
    influxdb_cluster_member: {action_plugin: dbfleet.upgrade.api}
    influxdb_cluster_shard: {action_plugin: dbfleet.upgrade.api}
    influxdb_cluster_truncate: {action_plugin: dbfleet.upgrade.api}
    influxdb_info: {action_plugin: dbfleet.upgrade.api}
    influxdb_metadata: {action_plugin: dbfleet.upgrade.api}
    influxdb_writers_info: {action_plugin: dbfleet.upgrade.api}

    influxdb_backup: {action_plugin: dbfleet.upgrade.resumable}
    influxdb_legacy_info: {action_plugin: dbfleet.upgrade.resumable}
    influxdb_metastore_backup: {action_plugin: dbfleet.upgrade.resumable}
    influxdb_migrate_data: {action_plugin: dbfleet.upgrade.influxdb_migrate_data}
    influxdb_shard_space: {action_plugin: dbfleet.upgrade.resumable}
    influxdb_shard_space_info: {action_plugin: dbfleet.upgrade.resumable}

# For module_defaults, as in group/dbfleet.upgrade.couchdb. Every module of a product's group takes username, password, ssl,
# validate_certs and ca_path. A new member must take all options that the others share, or it breaks released playbooks.
action_groups:
  all:
    - cloudant_cluster_info
    - cloudant_maintenance
    - cloudant_node_info
    - cloudant_sync
    - couchdb_compare
    - couchdb_info
    - couchdb_maintenance
    - couchdb_metadata
    - couchdb_replication
    - couchdb_security
    - couchdb_views
    - fleet_calls
    - fleet_calls_couchdb
    - fleet_calls_host
    - fleet_calls_influxdb
    - fleet_calls_other
    - fleet_step
    - haproxy_info
    - haproxy_server
    - influxdb_backup
    - influxdb_cluster_backup
    - influxdb_cluster_info
    - influxdb_cluster_member
    - influxdb_cluster_rebalance
    - influxdb_cluster_restore
    - influxdb_cluster_shard
    - influxdb_cluster_truncate
    - influxdb_cluster_users
    - influxdb_compare
    - influxdb_config
    - influxdb_data_check
    - influxdb_data_verify
    - influxdb_hinted_handoff_info
    - influxdb_info
    - influxdb_legacy_info
    - influxdb_metadata
    - influxdb_metastore_backup
    - influxdb_metastore_info
    - influxdb_metastore_restore
    - influxdb_migrate_data
    - influxdb_rehearsal
    - influxdb_shard_info
    - influxdb_shard_space
    - influxdb_shard_space_info
    - influxdb_transfer
    - influxdb_trial
    - influxdb_writers_info
    - node_copies
  # The modules that query one CouchDB or Cloudant Local cluster.
  couchdb:
    - cloudant_cluster_info
    - cloudant_maintenance
    - cloudant_node_info
    - cloudant_sync
    - couchdb_info
    - couchdb_maintenance
    - couchdb_views
  # The modules that query InfluxDB 0.10 or later, or the data nodes of a cluster.
  influxdb:
    - influxdb_hinted_handoff_info
    - influxdb_info
    - influxdb_metadata
    - influxdb_writers_info
  # The modules that query the meta or data nodes of InfluxDB Enterprise or InfluxDB Cluster.
  influxdb_cluster:
    - influxdb_cluster_info
    - influxdb_cluster_member
    - influxdb_cluster_rebalance
    - influxdb_cluster_restore
    - influxdb_cluster_shard
    - influxdb_cluster_truncate
    - influxdb_cluster_users
    - influxdb_compare
    - influxdb_hinted_handoff_info
    - influxdb_info
    - influxdb_metadata
    - influxdb_transfer
    - influxdb_writers_info
  # The modules that query InfluxDB 0.7 or 0.8.
  influxdb_legacy:
    - influxdb_legacy_info
    - influxdb_migrate_data
    - influxdb_shard_space
    - influxdb_shard_space_info
