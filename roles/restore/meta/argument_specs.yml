---
argument_specs:
  main:
    short_description: Restore servers from a full backup
    description:
      - Returns each node to its newest whole backup in C(fleet_backup_dir), or to C(fleet_backup_name). A cluster is restored as a whole.
      - With C(fleet_backup_host), a node gets the backup of another host.
      - A member of a CouchDB cluster that is selected alone is rebuilt from its peers.
      - The name V(undo) puts back what the last restore has replaced.
      - Reads the variables of P(dbfleet.upgrade.fleet#role), and writes C(restore.json) to C(fleet_report_dir).
    author: dbfleet contributors
    options: {}
