---
- name: Check the service, configuration, packages and data
  dbfleet.upgrade.fleet_step: {step: influxdb.preflight}
