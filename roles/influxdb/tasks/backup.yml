---
- name: Back up the configuration, service files and meta directory
  dbfleet.upgrade.fleet_step: {step: influxdb.back_up_files}

- name: Back up and verify the metastore
  dbfleet.upgrade.influxdb_metastore_backup:
    dest: "{{ influxdb_backup_plan.directory }}/metastore"
    any_version: false  # the migration and the rollback need the old version's backup
    program: "{{ influxdb_backup_plan.binary }}"
    host: "{{ influxdb_node.settings.rpc.address }}"
    meta_dir: "{{ influxdb_node.settings.meta_dir }}"
    data_dir: "{{ influxdb_node.settings.data_dir }}"
    wal_dir: "{{ influxdb_node.settings.wal_dir }}"
    expect: "{{ influxdb_node.server.metadata }}"
    shards: "{{ influxdb_node.server.shards }}"
  when: influxdb_backup_plan.metastore

- name: Run influxd backup and verify the result
  dbfleet.upgrade.influxdb_backup:
    kind: "{{ influxdb_backup }}"
    dest: "{{ influxdb_backup_plan.directory }}/data"
    program: "{{ influxdb_backup_plan.binary }}"
    host: "{{ influxdb_node.settings.rpc.address }}"
    data_dir: "{{ influxdb_node.settings.data_dir }}"
    databases: "{{ influxdb_backup_plan.databases }}"
    shards: "{{ influxdb_backup_plan.shards }}"
  environment:
    DBFLEET_CONTAINER: "{{ influxdb_backup_plan.container }}"
  register: __influxdb_backup
  when: influxdb_backup_plan.data

- name: Record the service and the data for the verification
  dbfleet.upgrade.fleet_step: {step: influxdb.record_baseline}
