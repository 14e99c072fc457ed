---
# A newer version refuses to start on raft.db and leaves it intact, so the staged rollback package can still use it.
- name: Reinstall and start the old version
  dbfleet.upgrade.node_swap:
    id: "{{ influxdb_node.trap.swap }}"
    binary: "{{ fleet_node.binary | default(omit, true) }}"
    state_dir: "{{ fleet_state_dir }}"
    service: "{{ influxdb_service }}"
    serving: false
    package: "{{ fleet_old_package | dbfleet.upgrade.fleet('swap_package') }}"
    keep:
      - "{{ influxdb_node.settings.meta_dir }}"
    ready: "{{ influxdb_node | dbfleet.upgrade.influxdb('ready', influxdb_node.version, influxdb_ready_timeout) }}"
    rollback: manual
    stall_timeout: "{{ fleet_swap_timeout }}"
    reconnect_timeout: "{{ fleet_reconnect_timeout }}"

- name: Save the earlier findings
  ansible.builtin.set_fact:
    __influxdb_findings: "{{ fleet_findings }}"

- name: Inspect the node again
  ansible.builtin.include_tasks: detect.yml

- name: Repeat the preflight with the server running
  ansible.builtin.include_tasks: preflight.yml

- name: Fail if the preflight found blockers
  ansible.builtin.fail:
    msg: >-
      {{ fleet_plan_node.from }} is running again, but the preflight refuses the upgrade:
      {{ fleet_findings | dbfleet.upgrade.fleet('speaking_against', fleet_accept) | join('; ') }}
  when: fleet_findings | dbfleet.upgrade.fleet('speaking_against', fleet_accept) | length > 0

- name: Record all findings
  ansible.builtin.set_fact:
    fleet_findings: "{{ __influxdb_findings + fleet_findings }}"
