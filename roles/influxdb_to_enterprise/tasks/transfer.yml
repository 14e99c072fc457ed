---
# Sends what was written since the last transfer.
- name: Copy the data into the cluster
  dbfleet.upgrade.influxdb_transfer:
    data_nodes: "{{ influxdb_to_enterprise_move.data_nodes }}"
    ssl: "{{ influxdb_to_enterprise_move.ssl }}"
    validate_certs: "{{ influxdb_to_enterprise_target.validate_certs }}"
    ca_path: "{{ influxdb_to_enterprise_ca_path or omit }}"
    patience: "{{ influxdb_to_enterprise_patience }}"
    username: "{{ influxdb_to_enterprise_target.username or omit }}"
    password: "{{ __influxdb_to_enterprise_password or omit }}"
    databases: "{{ influxdb_to_enterprise_move.metadata.databases | map(attribute='name') | list }}"
    method: "{{ influxdb_to_enterprise_transfer }}"
    bandwidth: "{{ fleet_bandwidth }}"
    conflicts: "{{ influxdb_to_enterprise_conflicts }}"
    accept: "{{ influxdb_to_enterprise_accepted }}"
    meta_dir: "{{ __influxdb_to_enterprise_source.meta_dir }}"
    data_dir: "{{ __influxdb_to_enterprise_source.data_dir }}"
    wal_dir: "{{ __influxdb_to_enterprise_source.wal_dir }}"
    state_dir: "{{ fleet_state_dir }}"
    reconnect_timeout: "{{ fleet_reconnect_timeout }}"
  no_log: true  # display_args_to_stdout would show the password
  register: __influxdb_to_enterprise_transfer
  vars:
    __influxdb_to_enterprise_source: "{{ influxdb_to_enterprise_join.source if influxdb_to_enterprise_join else influxdb_node.settings }}"
