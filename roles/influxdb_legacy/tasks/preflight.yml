---
- name: Check the service, cluster, configuration, packages and data
  dbfleet.upgrade.fleet_step: {step: influxdb_legacy.preflight}
