---
# The variable influxdb_metastore is derived from this record.
- name: Read the record of the metastore backup
  ansible.builtin.slurp:
    src: "{{ influxdb_backup_dir }}/metastore/verified.json"
  register: __influxdb_metastore_note
