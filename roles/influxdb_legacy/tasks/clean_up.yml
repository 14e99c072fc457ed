---
- name: Read the verification records
  ansible.builtin.include_tasks: records.yml
  when: influxdb_legacy_cleanup | bool

- name: Require a verified migration
  ansible.builtin.fail:
    msg: >-
      The old shards were not removed: {{ fleet_state_dir }}/backup has no record of a complete verification of their migration.
      What to do: if the verification was partial, add verification-partial to fleet_accept. Otherwise compare the data with that
      of 0.7, and remove the shards with the module influxdb_migrated_shards.
  when:
    - influxdb_legacy_cleanup | bool
    - not (__influxdb_legacy_records.results | dbfleet.upgrade.influxdb_legacy('valid_proofs', fleet_accept)
      | dbfleet.upgrade.influxdb_legacy('is_proved'))

- name: Remove or measure the old shards
  dbfleet.upgrade.influxdb_migrated_shards:
    data_dir: "{{ influxdb_legacy_node.settings.data_dir }}"
    log_file: "{{ influxdb_legacy_node.settings.log_file }}"
    state: "{{ 'absent' if influxdb_legacy_cleanup | bool else 'present' }}"
  register: __influxdb_legacy_old
