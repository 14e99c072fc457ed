---
breaking_changes:
  - restore - ``restore-replaces`` accepts only the loss of what has changed since the backup. Each other harm has its own blocker,
    such as ``access-anonymous``, ``access-users``, ``peers-skipped``, ``copy-sends`` and ``backup-foreign``.
  - restore - the run fails with ``peers-incomplete`` if ``fleet_restore_keep`` has not kept every document, or a replication cannot be checked.
  - restore - a member of CouchDB 3.0 or 3.1 is no longer rebuilt, because its partitioned databases would lose their partitions.
bugfixes:
  - restore - a retention policy or bucket that was lengthened after the backup keeps the longer duration.
  - restore - InfluxDB's configuration is read correctly with a byte order mark, any line ending, comments and inline tables.
  - restore - a drill copy no longer uses the original's Nouveau, and a rebuild names a peer that has died.
