---
bugfixes:
  - restore - the rebuild of a CouchDB member no longer breaks the internal replication of a partitioned database on CouchDB 3.3.3 or
    later. The porting guide says how to find and repair a member that 0.7.0 has rebuilt.
  - haproxy_server - through the socket, a server that is ``DOWN`` or ``NOLB`` and has the requested state no longer counts as changed.
breaking_changes:
  - couchdb_maintenance, cloudant_maintenance - fail if the node is the last member that serves, the last in a load balancer, or has the
    last serving replica of a shard range. Set ``force`` to cause that outage. A server without peers is not affected.
  - haproxy_server - fails to drain or disable the last of several servers that gets requests, unless ``force`` is set.
  - couchdb - an upgrade across 2.3 or 3.0 stops with the blocker ``full-backup`` if its default backup cannot be written, as without
    enough disk space, or if the run selects only some members of a cluster that has no backup. Add ``full-backup`` to ``fleet_accept``
    to go without one.
  - cleanup - removes ``00-dbfleet-rollback.ini``, once no member of the CouchDB cluster runs 3.3 or earlier, or can roll back to it.
    From its next start, CouchDB then uses its own password hashes and checksums, which 3.3 cannot read.
