---
- name: Check whether the new version can be installed
  dbfleet.upgrade.fleet_step: {step: fleet.check_installation}
