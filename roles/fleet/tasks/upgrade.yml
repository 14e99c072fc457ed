---
# Decided once, so that the deadline cannot split nodes that change together.
- name: Check the deadline
  ansible.builtin.set_fact:
    fleet_wave_timing: "{{ fleet_plan_node.wave | dbfleet.upgrade.fleet('wave_timing', __fleet_settings, now().timestamp()) }}"
  run_once: true
  delegate_to: localhost
  delegate_facts: true

- name: Check that the earlier nodes succeeded
  ansible.builtin.set_fact:
    fleet_entered: true
    # A comparison made before the change says nothing about the change.
    fleet_fingerprint: {}
    fleet_service: {}
    fleet_outcome: "{{ fleet_plan_node | dbfleet.upgrade.fleet('held', hostvars, hostvars['localhost'].fleet_wave_timing.late) }}"

- name: Announce the wave
  ansible.builtin.debug:
    msg: "Wave {{ fleet_plan_node.wave }} of {{ __fleet_plan.waves | length }}: {{ __fleet_plan.waves[fleet_plan_node.wave - 1] | join(', ') }}"
  when: not hostvars['localhost'].fleet_wave_timing.late
  run_once: true

- name: Wait for the soak time, and check the node's peers
  ansible.builtin.include_tasks: gate.yml
  when:
    - fleet_outcome | length == 0
    - fleet_peers | length > 0 or hostvars['localhost'].fleet_wave_timing.soak > 0

- name: Upgrade the node
  ansible.builtin.include_tasks: upgrade_node.yml
  when: fleet_outcome | length == 0 and __fleet_run.direction == 'upgrade'

- name: Undo the node's last change
  ansible.builtin.include_tasks: undo_node.yml
  when: fleet_outcome | length == 0 and __fleet_run.direction != 'upgrade'
