---
- name: Find the rollback package
  dbfleet.upgrade.node_package:
    name: "{{ influxdb_enterprise_node.package.name }}"
    binary: "{{ fleet_node.binary | default(omit, true) }}"
    version: "{{ fleet_plan_node.from }}"
    dest: "{{ fleet_state_dir }}/stage"
    sources: [cache]
    backup_id: "{{ fleet_plan_node.backup_id }}"
    service: "{{ influxdb_enterprise_node.service.name }}"
  register: __influxdb_enterprise_old

- name: Check that the old version reads the current settings with the same effect
  ansible.builtin.include_tasks: predict_service.yml
  vars:
    influxdb_enterprise_next: "{{ __influxdb_enterprise_old }}"
