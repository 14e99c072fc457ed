---
- name: Read the active configuration
  ansible.builtin.slurp:
    src: "{{ influxdb_legacy_config_path }}"
  register: __influxdb_legacy_served
  no_log: true

- name: Read the server's own configuration
  ansible.builtin.slurp:
    src: "{{ influxdb_legacy_own_config if influxdb_legacy_closed | bool else influxdb_legacy_config_path }}"
  register: __influxdb_legacy_own
  no_log: true
