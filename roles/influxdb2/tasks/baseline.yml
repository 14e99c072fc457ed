---
- name: Test the start again, and record the state to compare with
  dbfleet.upgrade.fleet_step: {step: influxdb2.record_restart_baseline}
