---
minor_changes:
  - couchdb_compare - runs validation, filter and update functions on both servers with sample documents (option ``functions``,
    finding ``functions-differ``). This uses a temporary database on each server, except in check mode.
  - cloudant_to_new_cluster - ``settings-differ`` covers every reported setting that is not specific to a host, and the defaults of CouchDB 3.4 and 3.5.
  - couchdb_replication - names the documents that stop a job because the source cannot read them.
bugfixes:
  - cloudant_to_new_cluster - databases named ``*/_replicator`` are no longer copied, which ran their jobs in both clusters.
  - cloudant_to_new_cluster - a password hash that a login to the new cluster upgraded is a note instead of a difference.
