---
- name: Stage the target and rollback packages
  dbfleet.upgrade.fleet_step: {step: influxdb_legacy.stage_packages}

- name: Stage the temporary configuration that keeps clients out during a migration
  dbfleet.upgrade.fleet_step: {step: influxdb_legacy.stage_config}
  no_log: true
