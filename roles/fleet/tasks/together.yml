---
- name: Require that every node has reached this step
  dbfleet.upgrade.fleet_step: {step: fleet.wait_for_cluster}
