---
- name: Check that the old version accepts the current configuration
  dbfleet.upgrade.fleet_step: {step: cloudant_lb.stage_rollback}
