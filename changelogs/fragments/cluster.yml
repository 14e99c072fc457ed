---
breaking_changes:
  - influxdb_to_enterprise - ``subscriptions`` and ``metadata-differs`` are blockers at the finish and in a join. The rollback of a join stops with
    ``writes-since-join`` or ``users-since-join`` if there are newer points or users.
  - influxdb_legacy - ``shard-space-lengths`` is a blocker, and a rollback stops with ``metadata-since`` if it would remove newer databases, users or
    continuous queries. A shard space without ``replicationFactor`` gets that of 0.7 in place of 1.
  - influxdb_cluster_member, influxdb_shard_space, influxdb_migrate_data - need ``force`` for a data node without the members' authentication,
    for different shard durations in one database, and for migrated points that are missing.
bugfixes:
  - influxdb_enterprise, influxdb_legacy - a new version that failed after it had served was rolled back automatically, which lost the metadata of
    Enterprise 1.2 or the writes of 0.8.
  - influxdb_enterprise - a data node without a request log now notices a steady writer that is rejected after the change.
  - influxdb_legacy - preflight adds up the backup and the shards on a shared disk, and checks the disk space for a rollback.
    A server with only HTTPS no longer gets an unencrypted temporary port.
  - cleanup - keeps the directories of a joined server if they hold values that the cluster lacks.
minor_changes:
  - influxdb_metadata - returns ``incompatible``, the differences that change what clients get.
