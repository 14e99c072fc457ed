---
# Sets influxdb_metastore, the metastore option of node_swap.
- name: Read the record of the metastore backup
  ansible.builtin.slurp:
    src: "{{ influxdb_backup_dir }}/metastore/verified.json"
  register: __influxdb_metastore_note

- name: Record the location of the metastore backup
  ansible.builtin.set_fact:
    influxdb_metastore: "{{ influxdb_node | dbfleet.upgrade.influxdb('metastore', __influxdb_note, __influxdb_folder, influxdb_binary) }}"
  vars:
    __influxdb_note: "{{ __influxdb_metastore_note.content | b64decode | from_json }}"
    __influxdb_folder: "{{ influxdb_backup_dir }}/metastore"
