---
# The current configuration may be the temporary one.
- name: Read the original configuration
  ansible.builtin.slurp:
    src: "{{ influxdb_legacy_own_config }}"
  register: __influxdb_legacy_own
  no_log: true

- name: Record the client address
  ansible.builtin.set_fact:
    influxdb_legacy_own_address: "{{ __influxdb_legacy_own | dbfleet.upgrade.influxdb_legacy('address', influxdb_legacy_config_path, influxdb_legacy_host) }}"
