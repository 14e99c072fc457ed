---
- name: Test the start again, and record the state to compare with
  dbfleet.upgrade.fleet_step: {step: cloudant_db.record_restart_baseline}
