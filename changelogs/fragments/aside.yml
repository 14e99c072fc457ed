---
bugfixes:
  - A resumed snapshot restore or rollback from InfluxDB 2 no longer deletes the data that it had moved aside if a server has
    started during the interruption. That server's files are kept too, in ``DIR.dbfleet-newer-N-2``. They are also kept when a
    full restore, a restore of the saved metadata, a shard conversion or a metastore migration is resumed.
  - A snapshot restore and a rollback from InfluxDB 2 work if a database or shard directory is a mount point. A mount that would
    make them, a full restore or an upgrade to InfluxDB 2 fail is refused before the stop.
  - InfluxDB 2 is no longer killed while its unit's ``ExecStop=`` drains it, or while a dependent unit stops. For all products,
    the reported downtime of an upgrade, rollback or restore no longer includes the time in which the stopping server still responds.
  - Dangling links, pipes and sockets in a configuration directory are no longer removed by an upgrade, a rollback or a restore,
    and no longer make an upgrade fail.
  - cloudant_db - ini files whose names begin with a dot are read, as CouchDB does. A dangling link among the ini files, such as an
    editor's lock in ``local.d``, would prevent the next start, and is now the blocker ``start-needs``.
