---
# One wave. Besides its own nodes, it has those that are staged or checked before it.
- name: Check whether the wave can start
  dbfleet.upgrade.fleet_step: {step: fleet.open_wave}
  run_once: true
  delegate_to: localhost
  delegate_facts: true

# A minute at a time, because CI systems end a job that stays silent. Continuing early skips the remaining minutes too.
- name: Wait for the soak time
  ansible.builtin.pause:
    seconds: "{{ [__fleet_seconds_left, 60] | min }}"
  loop: "{{ range(hostvars['localhost'].fleet_wave_timing.soak, 0, -60) | list }}"
  loop_control:
    loop_var: __fleet_seconds_left
    index_var: __fleet_minutes_soaked
  register: __fleet_soaked
  when: __fleet_minutes_soaked == 0 or __fleet_soaked.delta | default(0) >= 55

- name: Stage the nodes that the deadline has put off
  ansible.builtin.include_tasks: stage.yml
  when: fleet_staging_wave > 0 and inventory_hostname in hostvars['localhost'].fleet_staging

- name: Check that the changed nodes are still healthy
  dbfleet.upgrade.fleet_step: {step: fleet.check_health}

- name: Decide which nodes start
  dbfleet.upgrade.fleet_step: {step: fleet.start_wave}
  run_once: true
  delegate_to: localhost
  delegate_facts: true

# Ansible runs the hosts with the same loop item together, and one such group after another.
- name: Change the wave's nodes, batch by batch
  ansible.builtin.include_tasks: change.yml
  loop:
    - "{{ hostvars['localhost'].fleet_batches[inventory_hostname] | default({}) }}"
  loop_control:
    loop_var: __fleet_batch
    label: "{{ __fleet_batch.number | default('none') }}"
  when: inventory_hostname in hostvars['localhost'].fleet_decisions
