---
# influxdb_legacy_baseline is an earlier fingerprint to compare with, or {}.
- name: Take the fingerprint
  dbfleet.upgrade.influxdb_legacy_fingerprint:
    level: "{{ 'metadata' if fleet_verify_level == 'metadata' else 'points' }}"
    values: true
    row_budget: "{{ influxdb_legacy_fingerprint_row_budget }}"
    baseline: "{{ influxdb_legacy_baseline or omit }}"
  register: influxdb_legacy_fingerprint
  module_defaults:
    group/dbfleet.upgrade.influxdb_legacy: "{{ influxdb_legacy_connection }}"
