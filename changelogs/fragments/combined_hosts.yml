---
minor_changes:
  - influxdb_enterprise - preflight prints the inventory entries for a host with a meta and a data node (``combined-host``).
  - Archive installs - the server's ``version`` command runs as the service's user instead of root.
bugfixes:
  - influxdb_enterprise - an inventory that lists only one of a host's two nodes no longer ends as a complete upgrade (``node-unlisted``).
  - influxdb_enterprise - outdated gossip about an InfluxDB Enterprise meta node is queried again.
  - Verification, peer checks and cleanup use each cluster member's own ``fleet_state_dir``.
  - fleet, status, rollback, recover - custom package and service names are recognized.
  - influxdb_cluster_backup - if the cluster reports no shard sizes, absent shards cause a warning, and the restore checks the others.
