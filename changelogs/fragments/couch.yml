---
bugfixes:
  - cloudant_sync, cloudant_db - the catch-up ends under steady writes on a slow cluster. Pending replication jobs no longer delay it.
  - cloudant_db - a CouchDB member also receives the writes that it missed during its catch-up before it returns to the load balancers.
  - influxdb_hinted_handoff_info - with ``node_id``, writes that are queued for another data node no longer prolong the wait.
  - CouchDB members, InfluxDB data nodes and HAProxy balancers stay in rotation while the run waits for the package manager, and while it checks and
    uncompresses the package.
