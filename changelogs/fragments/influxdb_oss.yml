---
major_changes:
  - influxdb, influxdb_enterprise roles - verify every value against a snapshot taken at the stop. The snapshot uses disk space until you run
    ``cleanup``; ``influxdb_verify_method=query`` takes none.
  - rehearse playbook - start the new InfluxDB version on a snapshot of a node's data, verify it, and report startup time and peak memory.
minor_changes:
  - influxdb, influxdb_enterprise roles - check the data files in preflight, and refuse a damaged node with ``data-damaged``.
  - influxdb role - add the findings ``index-mixed``, ``index-rebuild``, ``index-rollback-inmem``, ``series-compacted`` and ``target-superseded``.
  - influxdb_fingerprint - limit a comparison to some databases, to points, or to the values of some series.
  - influxdb_fingerprint, influxdb_legacy_fingerprint - compare every value with the option ``values``, and list omissions in ``not_compared``.
    ``row_budget`` defaults to 0 (unlimited).
  - influxdb_fingerprint, influxdb_info - support the retention policy write limits of InfluxDB 1.12.
  - influxdb_shard_info - return the databases with a compacted series file as ``compacted``.
  - node_swap - add the options ``snapshot`` and ``storage``, which protect InfluxDB's data, series files and indexes.
  - rollback playbook - ``influxdb_rollback_data=snapshot`` restores the data from before the upgrade and moves newer data aside.
bugfixes:
  - InfluxDB modules - work with ``ping-auth-enabled``.
  - influxdb role - work on ansible-core 2.21.
  - influxdb role - disable the series file compaction at startup of InfluxDB 1.11 and later, which corrupts tsi1 indexes.
    The finding ``series-compacted`` identifies affected nodes, and a rollback rebuilds their indexes.
  - influxdb role - keep the tsi1 index type in a rollback to 1.4, 1.5 or 1.6.
  - influxdb role - lost shards and changed values no longer pass verification. Deletes, grants and query limits no longer fail it.
  - influxdb role - detect a data directory that was moved under a running server.
  - influxdb_fingerprint - split queries to stay within ``max-select-series``, ``max-select-point`` and ``query-timeout``.
  - influxdb_fingerprint - do not report added privileges or expired series as differences, and recount before reporting a loss.
  - influxdb_legacy role - a partial verification must be accepted before the upgrade completes or old shards are removed.
  - influxdb_rehearsal - do not open the production server's HTTP access log.
  - influxdb_shard_info - report a damaged b1 or bz1 shard as ``unknown`` instead of exhausting memory.
