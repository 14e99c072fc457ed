---
bugfixes:
  - restore - the rebuild of a CouchDB member no longer breaks the internal replication of a partitioned database on CouchDB 3.3.3 or
    later. The porting guide says how to find and repair a member that 0.7.0 has rebuilt.
