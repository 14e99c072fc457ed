---
- name: Stage and test the new version
  dbfleet.upgrade.fleet_step: {step: cloudant_lb.stage}
