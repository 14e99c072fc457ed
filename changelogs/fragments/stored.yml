---
breaking_changes:
  - restore - a finished restore or rebuild is repeated only if its data is gone again, or with the ``restore-repeated:TIME`` that the run
    prints for ``fleet_accept``. Stopping the service is no longer enough. A backup that was taken since the restore must be named.
  - cleanup - refuses a server that is stopped, has crashed since its upgrade or does not respond, unless ``node-relapsed`` is accepted.
  - cleanup - keeps the snapshots and original files of an InfluxDB change whose ``data-missing`` was accepted, as ``newer-data``.
  - influxdb_metastore_backup - ``any_version`` defaults to true. With false, the module fails on 0.12 and later, where it did nothing.
  - influxdb_shard_space - a ``retention_policy`` that lets existing shards expire needs ``force``.
  - influxdb_cluster_member - ``state=absent`` fails if ``address`` or ``kind`` narrowly misses a member. It only warned.
bugfixes:
  - restore - the same command no longer restores the backup again after a restart of the server, which lost the writes since.
  - restore - the same command with ``fleet_restore_keep=restored`` no longer brings back the documents that clients have deleted since.
  - influxdb_legacy - a cluster is not rolled back automatically once the new version has served clients on any member.
minor_changes:
  - The finding ``passwords-short`` says that it could not check the named users, and how to check one.
