---
minor_changes:
  - influxdb_to_enterprise - with ``influxdb_to_enterprise_influxd_ctl``, databases that an InfluxDB Enterprise cluster lacks are backed up and
    restored with ``influxd-ctl`` before the transfer and the comparison. This is not tested on InfluxDB Enterprise.
  - influxdb_backup - ``only_database`` takes a portable backup of one database, without users, continuous queries and subscriptions.
  - influxdb_cluster_restore - ``database`` and ``replication`` restore one database from a portable backup of InfluxDB OSS.
