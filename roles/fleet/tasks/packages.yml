---
- name: Stage the target and rollback packages
  dbfleet.upgrade.fleet_step: {step: fleet.stage_packages}
