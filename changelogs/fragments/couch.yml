---
bugfixes:
  - >-
    CouchDB - checks no longer make the server hold all shard maps in memory or, with ``buffer_response``, a whole view or database.
  - >-
    couchdb_views, couchdb_compare - wait for a slow view without piling up queries and builds on the server.
  - >-
    cleanup, status - name the file that keeps CouchDB's weak password hashing, also for containers, and say when to delete it.
  - >-
    cloudant_db - say that Apache's rpm replaces and restarts Nouveau, and wait a minute longer for Nouveau to answer.
