---
- name: Queue the waves, and list the locked nodes
  dbfleet.upgrade.fleet_step: {step: fleet.queue}
  run_once: true
  delegate_to: "{{ __fleet_controller }}"
  delegate_facts: true
