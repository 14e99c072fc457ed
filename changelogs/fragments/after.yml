---
minor_changes:
  - restore - the blocker names the restored InfluxDB data that retention will delete, and when.
    ``fleet_restore_keep=restored`` lengthens those policies and buckets before the server starts.
  - restore - the blocker names the users, passwords, tokens and CouchDB admins that differ from the backup's, and authentication that
    the restore turns off. After the start, the inventory's credentials are tried once, and the result says how to regain access.
