---
argument_specs:
  main:
    short_description: Restore servers from a full backup
    description:
      - Returns each node to its newest whole backup in C(fleet_backup_dir), or to C(fleet_backup_name). A cluster is restored as a whole.
      - With C(fleet_backup_host), a node gets the backup of another host.
      - The package comes from the backup, without its dependencies. If that package does not install, as on a newer operating system,
        the restore uses C(fleet_package), which must have the same version. Otherwise it does not read that variable.
      - A member of a CouchDB cluster that is selected alone is rebuilt from its peers.
        As after any maintenance, its first listings can lack the writes and purges of the last seconds.
        While the member is down or in maintenance mode, CouchDB responds to a change of C(_revs_limit) with an error.
      - The name V(undo) puts back what the last restore has replaced.
      - The files get their owners by name. The service starts at boot if the original did.
      - A certificate that was renewed after the backup stays, and so do the links to it.
        The backup's certificate and key return if the current ones are missing, do not match, or have expired.
      - Other files that the settings name return only if they are missing.
        So does the service user's membership of a group that owns those files, such as C(ssl-cert).
      - The units C(couchdb-nouveau) and C(clouseau) are restarted if they run.
        As in an upgrade, the compaction at startup of InfluxDB 1.11 and later with the tsi1 index is disabled.
      - To lengthen its retention, InfluxDB 2 must have the command C(influxd recovery).
        If the retention cannot be lengthened, the restore fails without starting the server on the restored data.
      - With C(fleet_restore_keep=restored), each CouchDB document that is kept gets a new revision with the same content.
        C(validate_doc_update) must accept that revision on both sites. Deleting the document again is final.
      - With C(fleet_restore_keep=restored), a CouchDB server that is down cannot list its deletions, which is the blocker
        C(deletions-unlisted). The deletions then arrive from the
        peers first, and the result says when to repeat the run to undo them. Documents that your applications have deleted since the restore
        then return too. Of a document with conflicts, only the winning revision returns, and only if all its conflicting revisions were deleted.
      - Supports check mode. Ansible's C(task_timeout) does not limit the copy or the start.
      - Reads the variables of P(dbfleet.upgrade.fleet#role), and writes C(restore.json) to C(fleet_report_dir).
    author: dbfleet contributors
    options: {}
