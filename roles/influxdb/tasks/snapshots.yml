---
- name: Inspect the snapshots of the change
  dbfleet.upgrade.influxdb_snapshot_info:
    backup_dir: "{{ influxdb_backup_dir }}"
    meta_dir: "{{ influxdb_subject.settings.meta_dir }}"
    data_dir: "{{ influxdb_subject.settings.data_dir }}"
    wal_dir: "{{ influxdb_subject.settings.wal_dir }}"
    check_restore: "{{ influxdb_check_restore | default(false) }}"
  register: __influxdb_snapshots

- name: Continue with the verification method that the change began with
  ansible.builtin.set_fact:
    influxdb_uses_snapshot: "{{ __influxdb_snapshots.in_use }}"
