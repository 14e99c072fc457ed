---
# Stop first, because systemd still considers a killed server active.
- name: Stop the server
  ansible.builtin.service:
    name: "{{ influxdb_legacy_service }}"
    state: stopped

- name: Start the server
  ansible.builtin.service:
    name: "{{ influxdb_legacy_service }}"
    state: started

- name: Wait until the server responds
  dbfleet.upgrade.influxdb_legacy_info:
    gather: []
  register: __influxdb_legacy_waited
  until: __influxdb_legacy_waited is success
  retries: "{{ influxdb_legacy_ready_timeout | int }}"
  delay: 1
  module_defaults:
    group/dbfleet.upgrade.influxdb_legacy: "{{ influxdb_legacy_connection }}"
