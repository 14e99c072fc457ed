---
minor_changes:
  - influxdb_metastore_backup - ``any_version`` backs up the metastore of 0.12 to 1.x. Supports ``--diff``.
  - influxdb_metastore_restore - restores a lost metastore, accepts the backups of ``influxd backup``, and supports ``--diff``.
  - influxdb_metastore_restore - ``force`` replaces a live metastore of 1.x, and keeps the old one. Losing a shard also needs ``drop_shards``.
bugfixes:
  - influxdb_metastore_restore - no longer reports success for a backup of 1.x that it did not restore, and warns about a missing backup.
  - influxdb_metastore_restore - refuses to migrate a cluster member or a server with b1 or bz1 shards, which hid data.
  - influxdb_metastore_restore - a killed migration is no longer undone once the new version has changed the metastore.
