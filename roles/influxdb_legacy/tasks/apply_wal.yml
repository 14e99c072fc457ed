---
# 0.7 acknowledges a write once it is in the WAL, and stops without applying it. It does so at its next start, but 0.8 never does.
- name: Copy the unchanging files while clients are still served
  dbfleet.upgrade.node_swap:
    state: prepared
    id: "{{ fleet_plan_node.backup_id }}"
    state_dir: "{{ fleet_state_dir }}"
    service: "{{ influxdb_legacy_service }}"
    keep: "{{ influxdb_legacy_node | dbfleet.upgrade.influxdb_legacy('kept_paths', fleet_plan_node.path, influxdb_legacy_backup) }}"
    ready: "{{ influxdb_legacy_own_address | dbfleet.upgrade.influxdb_legacy('ready', '', 0, '') }}"
  when: influxdb_legacy_members | length == 1 and influxdb_legacy_first_attempt

- name: Restart 0.7 without clients
  block:
    - name: Place the temporary configuration
      ansible.builtin.import_tasks: place_config.yml
      vars:
        influxdb_legacy_source: "{{ influxdb_legacy_staged_config }}"

    - name: Start a member that an interrupted run has stopped
      ansible.builtin.service:
        name: "{{ influxdb_legacy_service }}"
        state: started
      when: influxdb_legacy_members | length > 1

    - name: Record the start of the downtime
      ansible.builtin.set_fact:
        influxdb_legacy_stopped: "{{ 0 if influxdb_legacy_node.resume else now().timestamp() }}"

    # A member sends the writes for the others only to those that are up. It responds after it has applied its WAL.
    - name: Restart one member at a time
      ansible.builtin.include_tasks: restart.yml
      loop: "{{ influxdb_legacy_members }}"
      loop_control:
        loop_var: __influxdb_legacy_member
      when: __influxdb_legacy_member == inventory_hostname
  always:
    - name: Put the original configuration back for the next start
      ansible.builtin.import_tasks: place_config.yml
      vars:
        influxdb_legacy_source: "{{ influxdb_legacy_own_config }}"

- name: Record the completed step
  ansible.builtin.set_fact:
    fleet_steps: "{{ fleet_steps + ['WAL applied'] }}"

- name: Require all members to have applied their WAL
  ansible.builtin.include_role:
    name: dbfleet.upgrade.fleet
    tasks_from: together
    rolespec_validate: false
  vars:
    fleet_step: WAL applied
