---
- name: Stop the service
  ansible.builtin.service:
    name: "{{ influxdb_legacy_service }}"
    state: stopped

- name: Check for a remaining server process
  dbfleet.upgrade.node_info:
    package: "{{ influxdb_legacy_package }}"
    program: "{{ influxdb_legacy_program | basename }}"
    service: "{{ influxdb_legacy_service }}"
    state_dir: "{{ fleet_state_dir }}"
  register: __influxdb_legacy_host_info

# systemd does not know what a package's own scripts started.
- name: Stop the process with the init script
  ansible.builtin.command:
    argv: ["{{ __influxdb_legacy_host_info.node.service.scripts[0] }}", stop]
  changed_when: true
  failed_when: false
  when:
    - __influxdb_legacy_host_info.node.processes | length > 0
    - __influxdb_legacy_host_info.node.service.scripts | length > 0

- name: Check the processes again
  dbfleet.upgrade.node_info:
    package: "{{ influxdb_legacy_package }}"
    program: "{{ influxdb_legacy_program | basename }}"
    service: "{{ influxdb_legacy_service }}"
    state_dir: "{{ fleet_state_dir }}"
  register: __influxdb_legacy_host_info

- name: Require the server to be stopped
  ansible.builtin.fail:
    msg: >-
      The service {{ influxdb_legacy_service }} was stopped, and process {{ __influxdb_legacy_host_info.node.processes[0].pid }} is still running.
      What to do: stop that process and run again.
  when: __influxdb_legacy_host_info.node.processes | length > 0

- name: Record the completed step
  ansible.builtin.set_fact:
    fleet_steps: "{{ fleet_steps + ['stopped'] }}"

- name: Require all members to be stopped
  ansible.builtin.include_role:
    name: dbfleet.upgrade.fleet
    tasks_from: together
    rolespec_validate: false
  vars:
    fleet_step: stopped
