---
- name: Compare the data with each data node
  dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.compare}
