---
breaking_changes:
  - influxdb_shard_space - a change that hides existing series or expires shards needs ``force``. It only warned.
  - influxdb_migrate_data - shard spaces that expire or hide old points, and too little disk space, need the new option ``force``. Points
    with future times need ``skip_unmigratable``.
minor_changes:
  - influxdb_migrate_data - supports ``--diff``.
bugfixes:
  - influxdb_migrate_data, influxdb_legacy_info - a delegated task says that it must run on the server's host.
  - influxdb_migrate_data - also waits for the migrated points to be written if the migration ends between two polls.
