---
minor_changes:
  - influxdb_enterprise - compares the replicas after a rolling upgrade or rollback (``compare_since`` of influxdb_cluster_info). Disabled hinted
    handoff and lost shards are blockers (``handoff-disabled``, ``shard-copy-lost``).
  - influxdb_rebalance - restores the shards that a data node has lost, and copies missing replicas without waiting for cold shards.
    ``docs/examples/replace_data_node.yml`` replaces a failed data node.
  - influxdb_to_enterprise - a join takes the cluster's internal secret from ``influxdb_enterprise_internal_shared_secret``, and preflight
    compares the new node's TLS and authentication settings with a member's.
  - influxdb_legacy - preflight refuses what 0.8 cannot migrate (``series-names``, ``open-files``). ``future-points`` is now a blocker,
    raised only for actual points; accepting it leaves them behind.
  - influxdb_metastore_backup needs only ``dest``, influxdb_metastore_restore only ``backup``, and influxdb_cluster_member on a meta node only ``address``.
  - influxdb_metastore_backup, influxdb_metastore_restore, influxdb_shard_space, influxdb_migrate_data - a playbook of these passes check mode
    before the upgrade, and changes nothing after it.
  - influxdb_shard_space - warns of shadowed spaces, a missing catch-all, different shard durations and a retention that expires shards.
    A space that would hide all data of another needs ``force``.
  - influxdb_migrate_data - refuses series that 0.8 would skip, unless ``skip_unmigratable`` is set, and warns of a limited retention.
security_fixes:
  - influxdb_to_enterprise - a user of the cluster no longer gains the grants of its namesake on the server unnoticed (``user-exists``).
bugfixes:
  - influxdb_cluster_member, influxdb_cluster_shard, influxdb_cluster_rebalance - a replica that a running node serves from deleted files no longer
    allows the removal of the other one.
  - influxdb_legacy - the writes that 0.7 had acknowledged but not yet applied at its stop are no longer lost.
  - influxdb_legacy - a correct migration of a 0.7 cluster no longer fails the verification.
  - influxdb_migrate_data - errors that clients cause during the migration no longer fail it.
  - influxdb_cluster_member - refuses to remove the last meta node or to leave no majority, and reports a listed data node that has lost its metadata.
  - influxdb_transfer, influxdb_compare - wait for hinted handoff after a data node was down, instead of reporting its values as missing.
  - The option ``shared_secret`` and ``influxdb_enterprise_shared_secret`` are the meta nodes' ``shared-secret``, not their ``internal-shared-secret``.
  - A rollback recreates a preserved directory, such as CouchDB's ``local.d``, that the package manager removed with the newer package.
