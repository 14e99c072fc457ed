---
# Restores __influxdb_to_enterprise_database. With influxdb_to_enterprise_dry_run, it only registers __influxdb_to_enterprise_restored.
- name: Remove the previous backup
  ansible.builtin.file:
    path: "{{ influxdb_to_enterprise_backup_dir | dirname }}"
    state: absent
  when: not influxdb_to_enterprise_dry_run

- name: Back up the database
  dbfleet.upgrade.influxdb_backup:
    kind: portable
    only_database: "{{ __influxdb_to_enterprise_database | string }}"
    dest: "{{ influxdb_to_enterprise_backup_dir }}"
    program: "{{ influxdb_to_enterprise_program }}"
    host: "{{ influxdb_node.settings.rpc.address }}"
    data_dir: "{{ influxdb_node.settings.data_dir }}"
    shards: "{{ influxdb_node.server.shards | selectattr('database', 'eq', __influxdb_to_enterprise_database) | list }}"
  when: not influxdb_to_enterprise_dry_run

- name: Restore the database with influxd-ctl
  dbfleet.upgrade.influxdb_cluster_restore:
    backup: "{{ influxdb_to_enterprise_backup_dir }}"
    database: "{{ __influxdb_to_enterprise_database | string }}"
    replication: "{{ influxdb_to_enterprise_move.copies }}"
    program: "{{ influxdb_to_enterprise_influxd_ctl }}"
    host: "{{ influxdb_to_enterprise_meta_node.host }}"
    port: "{{ influxdb_to_enterprise_meta_node.port }}"
    ssl: "{{ influxdb_to_enterprise_ssl }}"
    validate_certs: "{{ influxdb_to_enterprise_connection.validate_certs }}"
  check_mode: "{{ influxdb_to_enterprise_dry_run or ansible_check_mode }}"
  register: __influxdb_to_enterprise_restored
  failed_when: __influxdb_to_enterprise_restored.msg is defined and not influxdb_to_enterprise_dry_run
