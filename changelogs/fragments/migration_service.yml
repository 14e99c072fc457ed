---
minor_changes:
  - couchdb_compare - runs validation, filter and update functions on both servers with sample documents (option ``functions``,
    finding ``functions-differ``). This uses a temporary database on each server, except in check mode.
  - cloudant_to_new_cluster - ``settings-differ`` covers every reported setting that is not specific to a host, and the defaults of CouchDB 3.4 and 3.5.
  - couchdb_replication - names the documents that stop a job because the source cannot read them.
  - cloudant_to_new_cluster, influxdb_to_enterprise - preflight compares the destination's service with the source's. Wider access and jobs
    that stop are blockers (``access-*``, ``jobs-stopped``). A join that opens port 8088 needs ``access-network`` in ``fleet_accept``.
  - influxdb_info - ``gather`` accepts ``service``. couchdb_info returns ``service``.
bugfixes:
  - influxdb_to_enterprise - the rollback of a join carries back the settings made since then, including authentication, or names them in its plan.
  - influxdb_metadata - a continuous query that the target cannot parse is reported in ``different`` instead of failing the task.
  - cloudant_to_new_cluster - databases named ``*/_replicator`` are no longer copied, which ran their jobs in both clusters.
  - cloudant_to_new_cluster - a password hash that a login to the new cluster upgraded is a note instead of a difference.
