---
bugfixes:
  - >-
    influxdb_rebalance playbook - lock the cluster's members. A rebalance and an upgrade, rollback, backup, restore or join of the same
    cluster no longer run at the same time, and a rebalance is refused while an upgrade is unfinished.
  - A trial, a transfer and its comparison end when their run loses the node's lock. The next run continues a transfer.
  - >-
    After a killed run, the next one reports the whole time in which a CouchDB member was in maintenance mode, an InfluxDB data node
    was drained, or InfluxDB 0.7 or 0.8 was closed to clients.
  - The report of a killed run lists every finished full backup.
  - The plan says on the console when an upgrade of InfluxDB 2 replaces the stored tokens with hashes.
  - A node that cannot be unlocked gets a warning in every playbook, and keeps its result.
