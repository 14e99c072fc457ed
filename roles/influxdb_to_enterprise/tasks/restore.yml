---
- name: Remove the previous backup
  ansible.builtin.file:
    path: "{{ influxdb_to_enterprise_restore.directory | dirname }}"
    state: absent

- name: Back up the database
  dbfleet.upgrade.influxdb_backup:
    kind: portable
    only_database: "{{ __influxdb_to_enterprise_database | string }}"
    dest: "{{ influxdb_to_enterprise_restore.directory }}"
    program: "{{ influxdb_to_enterprise_restore.binary }}"
    host: "{{ influxdb_node.settings.rpc.address }}"
    data_dir: "{{ influxdb_node.settings.data_dir }}"
    shards: "{{ influxdb_node.server.shards | selectattr('database', 'eq', __influxdb_to_enterprise_database) | list }}"

- name: Restore the database with influxd-ctl
  dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.restore_database}
