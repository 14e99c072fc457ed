---
# influxdb_legacy_baseline is a former fingerprint to compare with, {} for none; the result is in __influxdb_legacy_fingerprint.
- name: Take the fingerprint
  dbfleet.upgrade.influxdb_legacy_fingerprint:
    level: "{{ 'metadata' if fleet_verify_level == 'metadata' else 'points' }}"
    values: true
    row_budget: "{{ influxdb_legacy_fingerprint_row_budget }}"
    baseline: "{{ influxdb_legacy_baseline or omit }}"
  register: __influxdb_legacy_fingerprint
  module_defaults:
    group/dbfleet.upgrade.influxdb_legacy: "{{ influxdb_legacy_connection }}"

- name: Share the fingerprint with the cluster members
  ansible.builtin.set_fact:
    influxdb_legacy_fingerprint: "{{ __influxdb_legacy_fingerprint.fingerprint }}"
