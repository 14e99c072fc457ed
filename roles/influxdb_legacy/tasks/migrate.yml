---
- name: Read the database names from the baseline
  ansible.builtin.slurp:
    src: "{{ influxdb_legacy_backup_dir }}/fingerprint.json"
  register: __influxdb_legacy_before

- name: Run the migration
  dbfleet.upgrade.influxdb_migrate_data:
    data_dir: "{{ influxdb_legacy_node.settings.data_dir }}"
    log_file: "{{ influxdb_legacy_node.settings.log_file }}"
    pause: "{{ influxdb_legacy_pause }}"
    skip_unmigratable: true  # preflight refuses those that have points
    stall_timeout: "{{ influxdb_legacy_migration_timeout }}"
    databases: "{{ (__influxdb_legacy_before | dbfleet.upgrade.influxdb_legacy('read_note')).metadata.databases }}"
  register: __influxdb_legacy_migration
  module_defaults:
    group/dbfleet.upgrade.influxdb_legacy: "{{ influxdb_legacy_connection }}"
