---
minor_changes:
  - influxdb_compare - new module that compares every value in a server's files with what each data node of a cluster returns.
  - influxdb_cluster_users - new module that copies users into InfluxDB Cluster with their password hashes.
  - influxdb_metastore_info - return ``metadata`` in the form that ``influxdb_metadata`` takes.
  - influxdb_transfer - read the storage files directly, so ``program`` is ignored. Add ``accept`` and ``conflicts``, and save unsent values.
bugfixes:
  - influxdb_transfer - keep values that clients changed in the target, and do not copy data that was deleted in the WAL.
  - influxdb_transfer - handle double backslashes and line breaks in names, changed shard durations, the earliest timestamp and ``max-row-limit``.
  - influxdb_metadata - do not give a default retention policy to a database that has none.
  - influxdb_to_enterprise - compare every value instead of counts and samples, and leave out data that is older than its retention policy.
  - influxdb_to_enterprise - do not stop a server whose point counters rise, and copy and compare once more after the stop.
