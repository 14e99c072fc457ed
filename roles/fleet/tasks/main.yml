---
- name: Refuse to run outside a playbook of the collection
  dbfleet.upgrade.fleet_step: {step: fleet.check_usage}
