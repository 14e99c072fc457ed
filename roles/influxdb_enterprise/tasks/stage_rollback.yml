---
- name: Locate the rollback package, and check that it reads the current settings with the same effect
  dbfleet.upgrade.fleet_step: {step: influxdb_enterprise.stage_old_version}
