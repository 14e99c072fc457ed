---
- name: Copy the installer to the node
  dbfleet.upgrade.fleet_step: {step: fleet.stage_installer}
