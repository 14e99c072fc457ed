---
# The current configuration may be the temporary one.
- name: Read the original configuration
  ansible.builtin.slurp:
    src: "{{ influxdb_legacy_own_config }}"
  register: __influxdb_legacy_own
  no_log: true
