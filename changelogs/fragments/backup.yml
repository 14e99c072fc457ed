---
breaking_changes:
  - status - ``fleet_status_strict`` fails a node whose newest backup is damaged or incomplete, or whose backups cannot be listed.
  - couchdb_replication - ``state=restarted`` fails on CouchDB 2.0, where it cannot check the restarted jobs.
bugfixes:
  - backup - refuse an unmounted share that a systemd unit or autofs declares.
  - backup - find the newest backup even if the node's clock was wrong.
  - backup - name a share that has vanished or the disk that is full, and remove the partial backup once the share is back.
  - backup - do not report a precreated InfluxDB shard as lost after the shard duration was lengthened.
  - restore - reset the checkpoints of PouchDB, which ignores the new uuid behind a proxy that hides ``/``.
  - restore - restart the replications between the databases of one CouchDB cluster.
