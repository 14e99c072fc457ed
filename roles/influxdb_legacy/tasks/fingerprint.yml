---
# influxdb_legacy_baseline is a former fingerprint to compare with, {} for none; the result is in __influxdb_legacy_print.
- name: Take the fingerprint
  dbfleet.upgrade.influxdb_legacy_fingerprint:
    level: "{{ 'metadata' if fleet_verify_level == 'metadata' else 'points' }}"
    values: true
    row_budget: "{{ influxdb_legacy_fingerprint_row_budget }}"
    baseline: "{{ influxdb_legacy_baseline or omit }}"
  register: __influxdb_legacy_print
  module_defaults:
    group/dbfleet.upgrade.influxdb_legacy: "{{ influxdb_legacy_connection }}"

- name: Note it for all nodes of the cluster
  ansible.builtin.set_fact:
    influxdb_legacy_print: "{{ __influxdb_legacy_print.fingerprint }}"
