---
argument_specs:
  main:
    short_description: Write a full backup of a running server
    description:
      - Writes the data, configuration and package of each node to C(fleet_backup_dir), and verifies them. A cluster is backed up as a whole.
      - In your own play, C(include_role) backs up the play's hosts, and fails those without a verified backup. The play needs the
        strategy C(linear), and all members of a cluster in the same batch.
      - A file that the server's settings name is left out if it is missing, is over 4 MiB, or is a directory with over 200 entries.
        The result names it, and so does C(left_out) in the backup's manifest.
      - A backup without C(manifest.json) is unfinished, and the next backup removes it.
      - If the backup of an upgrade ends after C(fleet_deadline), the upgrade is postponed. The next run relies on that backup instead of
        writing another.
      - The trial start of CouchDB needs a network namespace. Without a trial, each shard in the server's shard map must have a file.
      - If the data disk or the state directory is nearly full, the trial is skipped and temporary files go to C(fleet_backup_dir).
        That directory must then preserve owners and links.
      - C(fleet_bandwidth) limits each pass over the files, and counts InfluxDB's sparse series files at their full size.
      - Supports check mode. Ansible's C(task_timeout) does not limit the copy.
      - If the playbook C(backup) or C(restore) is interrupted while it copies a backup, the server is not affected. The copy continues for
        up to 15 minutes, or twice C(fleet_reconnect_timeout) if that is longer. The playbook C(recover) ends and removes the copy sooner.
      - Reads the variables of P(dbfleet.upgrade.fleet#role) and of the product's role, and writes C(backup.json) to C(fleet_report_dir).
    author: dbfleet contributors
    options: {}
