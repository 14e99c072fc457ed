---
# One node that is not ready stops an upgrade, but not a rollback: the other nodes may need it urgently.
- name: Queue the waves, and list the locked nodes
  ansible.builtin.set_fact:
    fleet_queue: "{{ __fleet_waves | dbfleet.upgrade.fleet('queue') }}"
    fleet_batch_sizes: "{{ __fleet_waves | dbfleet.upgrade.fleet('batch_sizes') }}"
    fleet_locked: "{{ __fleet_planned | dbfleet.upgrade.fleet('locked', hostvars) }}"
  run_once: true
  delegate_to: localhost
  delegate_facts: true
  vars:
    __fleet_planned: "{{ hostvars['localhost'].fleet_planned }}"
    __fleet_blocked: "{{ __fleet_run.direction == 'upgrade' and __fleet_planned | dbfleet.upgrade.fleet('not_ready', hostvars) | length > 0 }}"
    __fleet_waves: "{{ {'waves': []} if __fleet_blocked or not __fleet_planned else __fleet_plan }}"
