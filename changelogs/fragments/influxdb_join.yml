---
minor_changes:
  - influxdb_to_enterprise - ``influxdb_to_enterprise_method=join`` makes the OSS server a data node, with resume and rollback.
  - influxdb_metadata - ``write_limits`` copies the ``FUTURE LIMIT`` and ``PAST LIMIT`` of InfluxDB 1.12. Unsupported limits are reported.
bugfixes:
  - influxdb_compare, influxdb_transfer - read a measurement with more series than ``max-select-series`` in several queries.
  - influxdb_cluster_users - the documentation no longer lists ``requests`` as a requirement.
  - influxdb_cluster_info - a shard that every data node owns is not under-replicated, whatever its replication factor.
security_fixes:
  - Mask ``license-key`` in configuration files that modules return.
