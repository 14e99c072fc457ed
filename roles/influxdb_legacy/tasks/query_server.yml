---
# Sets __influxdb_legacy_info and updates influxdb_legacy_node. A failed query does not fail the task.
- name: Read the configuration
  ansible.builtin.slurp:
    src: "{{ influxdb_legacy_config_path }}"
  register: __influxdb_legacy_served
  no_log: true

- name: Query the server and inspect its data directory
  dbfleet.upgrade.influxdb_legacy_info:
    data_dir: "{{ influxdb_legacy_node.settings.data_dir or omit }}"
    log_file: "{{ influxdb_legacy_node.settings.log_file or omit }}"
  register: __influxdb_legacy_info
  failed_when: false
  module_defaults:
    group/dbfleet.upgrade.influxdb_legacy: "{{ influxdb_legacy_connection }}"

- name: Record the server facts
  ansible.builtin.set_fact:
    influxdb_legacy_node: "{{ influxdb_legacy_node | dbfleet.upgrade.influxdb_legacy('asked', __influxdb_legacy_info) }}"
