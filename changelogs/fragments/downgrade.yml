---
major_changes:
  - With ``fleet_rollback_version`` and ``fleet_rollback_package``, the playbook ``rollback`` undoes an upgrade that the collection did not make.
    It reaches back to InfluxDB 1.8, InfluxDB 2.7 and CouchDB 3.0, and first tries the old version on a clone of the data.
minor_changes:
  - The option ``backup_dir`` of ``influxdb_config`` is optional, and ``influxdb_trial`` has the option ``downgrade_to``.
breaking_changes:
  - A rollback no longer succeeds with nothing to undo if a newer version was installed from outside (``change-bypassed``),
    or if ``fleet_rollback_package`` is older than a node that the collection has not upgraded (``rollback-version``).
    Downgrade that node, or exclude it.
  - A rollback no longer succeeds if it leaves a node unverified on an older version that was installed from outside (``change-undone``).
    To keep that version, run the upgrade playbook with it as the target, which only records it.
bugfixes:
  - The playbook ``cleanup`` no longer says that it ends the rollback of an upgrade that is already undone.
