---
major_changes:
  - With ``fleet_rollback_version`` and ``fleet_rollback_package``, the playbook ``rollback`` undoes an upgrade that the collection did not make.
    It reaches back to InfluxDB 1.8, InfluxDB 2.7 and CouchDB 3.0, and first tries the old version on a clone of the data.
minor_changes:
  - The option ``backup_dir`` of ``influxdb_config`` is optional, and ``influxdb_trial`` has the option ``downgrade_to``.
