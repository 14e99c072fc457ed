---
argument_specs:
  main:
    short_description: Write a full backup of a running server
    description:
      - Writes the data, configuration and package of each node to C(fleet_backup_dir), and verifies them. A cluster is backed up as a whole.
      - Reads the variables of P(dbfleet.upgrade.fleet#role) and of the product's role, and writes C(backup.json) to C(fleet_report_dir).
    author: dbfleet contributors
    options: {}
