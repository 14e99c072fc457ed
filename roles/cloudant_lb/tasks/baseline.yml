---
- name: Test the start again, and record the state to compare with
  dbfleet.upgrade.fleet_step: {step: cloudant_lb.record_restart_baseline}
