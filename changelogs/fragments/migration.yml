---
breaking_changes:
  - cloudant_to_new_cluster - a run no longer copies later changes of a finished database by itself. Documents that were written to the old
    cluster after the finish stop it with the blocker ``late-writes``. If the copy would also delete documents that the applications may use,
    the blocker ``destructive-copy`` stops it too.
  - cloudant_to_new_cluster - ``database-deleted`` is a blocker at the finish, while the new cluster still has the database.
  - couchdb_replication, couchdb_metadata, couchdb_security - fail for a database whose migration from that source has finished,
    unless the new option ``force`` is set.
  - couchdb_replication - fails if a completed job has left out rejected documents, unless ``force`` is set. It only warned.
  - influxdb_to_enterprise - the finish of a copy stops with ``databases-left`` if the server has databases that are not selected.
    ``database-dropped`` is a blocker at the finish, and in a join.
  - influxdb_to_enterprise - if clients write to the server again after the finish, a run stops with ``late-writes``. It reported that the data
    was already migrated, as did a run that selected a database that the finish had left behind.
minor_changes:
  - couchdb_compare - the option ``source_since`` counts the writes and deletions that a replication would bring, without a full comparison.
  - couchdb_replication - the option ``finished`` marks target databases as finished. ``couchdb_info`` returns that marker in ``details``.
bugfixes:
  - cloudant_to_new_cluster - a run after the finish replicated what had been done to retire the old cluster. If its databases had been emptied,
    it deleted all their documents in the new cluster, and reported success.
  - cloudant_to_new_cluster - a purge in the new cluster after the finish no longer stops a repeated run with ``target-changed``.
