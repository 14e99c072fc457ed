---
minor_changes:
  - influxdb_migrate_data - supports ``--diff``.
bugfixes:
  - influxdb_shard_space - no longer hides the points of existing series without ``force``.
  - influxdb_migrate_data - no longer succeeds if shard spaces expire or hide old points, or starts with too little disk space, unless the
    new option ``force`` is set. Leaving out points with future times needs ``skip_unmigratable``.
  - influxdb_migrate_data - warns if no shard space matches every series.
  - influxdb_migrate_data, influxdb_legacy_info - a delegated task says that it must run on the server's host.
  - influxdb_migrate_data - also waits for the migrated points to be written if the migration ends between two polls.
