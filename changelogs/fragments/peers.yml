---
minor_changes:
  - restore - names the CouchDB replications that a restore affects. ``fleet_restore_keep=newer`` catches up with the peers,
    and ``fleet_restore_keep=restored`` keeps the restored documents against their deletions. A backup records the replications.
  - couchdb_replication - ``state=restarted`` makes a server's jobs with a restored server start from the beginning.
