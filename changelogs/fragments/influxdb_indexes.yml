---
minor_changes:
  - node_swap - the new option ``storage`` protects InfluxDB's series files and indexes during upgrades and rollbacks.
  - influxdb_shard_info - return the databases with a compacted series file as ``compacted``.
  - influxdb role - add the findings ``index-mixed``, ``index-rebuild``, ``index-rollback-inmem``, ``series-compacted`` and ``target-superseded``.
bugfixes:
  - InfluxDB 1.11 and later no longer compact the series files at startup, which corrupted tsi1 indexes. A rollback rebuilds compacted ones.
  - A rollback of InfluxDB to 1.4, 1.5 or 1.6 keeps the tsi1 index type.
  - node_swap - report a crash at startup immediately and with its signal, even if the start script keeps waiting.
  - node_swap - restore the service's runtime directory and PID file if a package script removes them.
  - node_swap - if a package script stops the server, count downtime from its last response instead of the start of the installation.
