---
- name: Require a healthy cluster, validate the configuration again, and record the state to compare with
  dbfleet.upgrade.fleet_step: {step: influxdb_enterprise.record_restart_baseline}
