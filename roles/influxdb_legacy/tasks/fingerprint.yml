---
# influxdb_legacy_baseline is an earlier fingerprint to compare with, or {}.
- name: Take the fingerprint
  dbfleet.upgrade.influxdb_legacy_fingerprint:
    level: "{{ 'metadata' if fleet_verify_level == 'metadata' else 'points' }}"
    values: true
    until: "{{ now(utc=true, fmt='%Y-%m-%dT%H:%M:%SZ') if __influxdb_legacy_leaves_future else omit }}"
    row_budget: "{{ influxdb_legacy_fingerprint_row_budget }}"
    baseline: "{{ influxdb_legacy_baseline or omit }}"
  register: influxdb_legacy_fingerprint
  vars:
    __influxdb_legacy_leaves_future: "{{ not influxdb_legacy_baseline and 'future-points' in fleet_findings | map(attribute='id') }}"
  module_defaults:
    group/dbfleet.upgrade.influxdb_legacy: "{{ influxdb_legacy_connection }}"
