---
# fingerprint.json marks a change as unverified until it has a verdict, so it is written last.
- name: Save the checksums for the snapshot
  dbfleet.upgrade.node_note:
    path: "{{ influxdb_backup_dir }}/checked.json"
    content: "{{ __influxdb_data.baseline | to_json }}"
  when: influxdb_uses_snapshot

- name: Take the fingerprint
  ansible.builtin.include_tasks: fingerprint.yml
  vars:
    influxdb_baseline: {}
    influxdb_query_level: "{{ 'metadata' if influxdb_uses_snapshot else fleet_verify_level }}"

- name: Require a complete or accepted fingerprint before any change
  ansible.builtin.fail:
    msg: "{{ __influxdb_objection }}"
  when: __influxdb_fingerprint.fingerprint.skipped | length > 0 and __influxdb_objection | length > 0
  vars:
    __influxdb_objection: "{{ {'skipped': __influxdb_fingerprint.fingerprint.skipped} | dbfleet.upgrade.fleet('objection', fleet_accept) }}"

- name: Save the fingerprint
  dbfleet.upgrade.node_note:
    path: "{{ influxdb_backup_dir }}/fingerprint.json"
    content: "{{ __influxdb_fingerprint.fingerprint | to_json }}"
