---
major_changes:
  - influxdb_enterprise playbook - upgrade and roll back InfluxDB Enterprise and InfluxDB Cluster one node at a time.
  - influxdb_rebalance playbook - distribute a cluster's shards over its data nodes, and compare all replicas.
  - influxdb_to_enterprise playbook - migrate InfluxDB OSS into a cluster while clients write, or make the server a data node with
    ``influxdb_to_enterprise_method=join``.
minor_changes:
  - New modules for InfluxDB clusters - ``influxdb_cluster_backup``, ``influxdb_cluster_member``, ``influxdb_cluster_rebalance``,
    ``influxdb_cluster_restore``, ``influxdb_cluster_shard``, ``influxdb_cluster_truncate``, ``influxdb_hinted_handoff_info`` and ``haproxy_server``.
  - New modules for InfluxDB migrations - ``influxdb_cluster_users``, ``influxdb_compare``, ``influxdb_metadata``, ``influxdb_transfer`` and
    ``influxdb_writers_info``.
  - InfluxDB cluster modules - use ``influxd-ctl`` to change InfluxDB Enterprise (``method``, ``program``).
  - InfluxDB cluster modules - query the data nodes before a change, which needs the ``influxdb`` library and an administrator.
    Set ``data_nodes`` if the nodes cannot be reached by their cluster names.
  - influxdb_cluster_rebalance - compare every value of all replicas with ``compare``.
  - influxdb_enterprise role - support runs on part of a cluster, and hosts with both a meta node and a data node (``fleet_instance``).
  - influxdb_metadata - copy the ``FUTURE LIMIT`` and ``PAST LIMIT`` of InfluxDB 1.12 with ``write_limits``.
  - influxdb_metastore_info - return ``metadata`` in the form that ``influxdb_metadata`` takes.
  - influxdb_transfer - read the storage files directly, so ``program`` is ignored. Add ``accept`` and ``conflicts``, and save unsent values.
security_fixes:
  - InfluxDB modules - mask ``license-key`` in returned configuration files.
bugfixes:
  - InfluxDB cluster modules - remove a node or replica only after verifying that another replica is complete.
  - influxdb_cluster_info - do not report a member as down while its version is briefly unknown, or a shard on every data node as under-replicated.
  - influxdb_cluster_info, influxdb_hinted_handoff_info - accept the responses of early InfluxDB Enterprise versions.
  - influxdb_cluster_member - refuse to add a data node that has shards, which would mix databases.
  - influxdb_cluster_shard - discard a new replica if the shard changed during the copy, and restore a replica that its owner has lost.
  - influxdb_cluster_rebalance, influxdb_cluster_truncate - refuse to truncate shards with future-dated points (``future-points``).
  - influxdb_compare, influxdb_transfer - handle measurements with more series than ``max-select-series``.
  - influxdb_enterprise role - outdated gossip no longer stops an upgrade or skips its verification.
  - influxdb_metadata - accept numeric passwords, and do not give a default retention policy to a database that has none.
  - influxdb_to_enterprise role - compare every value instead of counts and samples, and skip expired data.
  - influxdb_to_enterprise role - do not stop a server that still receives writes, and copy and compare again after the stop.
  - influxdb_transfer - keep values that clients changed in the target, and do not copy data that was deleted in the WAL.
  - influxdb_transfer - handle backslashes and line breaks in names, changed shard durations, the earliest timestamp and ``max-row-limit``.
  - influxdb_transfer - detect write failures in the statistics of InfluxDB Enterprise.
