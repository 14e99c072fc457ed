---
# Sends what was written since the last transfer. Registers __influxdb_to_enterprise_sent.
- name: Copy the data into the cluster
  dbfleet.upgrade.influxdb_transfer:
    data_nodes: "{{ influxdb_to_enterprise_move.data_nodes }}"
    ssl: "{{ influxdb_to_enterprise_move.ssl }}"
    validate_certs: "{{ influxdb_to_enterprise_connection.validate_certs }}"
    ca_path: "{{ influxdb_to_enterprise_ca_path or omit }}"
    patience: "{{ influxdb_to_enterprise_patience }}"
    username: "{{ influxdb_to_enterprise_connection.username or omit }}"
    password: "{{ influxdb_to_enterprise_connection.password or omit }}"
    databases: "{{ influxdb_to_enterprise_move | dbfleet.upgrade.influxdb_to_enterprise('databases') }}"
    method: "{{ influxdb_to_enterprise_transfer }}"
    bandwidth: "{{ fleet_bandwidth }}"
    conflicts: "{{ influxdb_to_enterprise_conflicts }}"
    accept: "{{ fleet_accept | dbfleet.upgrade.fleet('accepted_ids') }}"
    meta_dir: "{{ influxdb_to_enterprise_source.meta_dir }}"
    data_dir: "{{ influxdb_to_enterprise_source.data_dir }}"
    wal_dir: "{{ influxdb_to_enterprise_source.wal_dir }}"
    state_dir: "{{ fleet_state_dir }}"
    reconnect_timeout: "{{ fleet_reconnect_timeout }}"
  check_mode: "{{ influxdb_to_enterprise_dry_run or ansible_check_mode }}"
  register: __influxdb_to_enterprise_sent
  failed_when: __influxdb_to_enterprise_sent is failed and __influxdb_to_enterprise_may_fail is undefined
