---
- name: Note the rollout on a node that is left to a later run
  dbfleet.upgrade.fleet_step: {step: fleet.postpone}
