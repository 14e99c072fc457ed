---
# Sizes and modification times of the replicas show which shards are unchanged since they were verified.
- name: List the cluster's shards
  ansible.builtin.import_tasks: cluster.yml

- name: Compare the data with each data node
  dbfleet.upgrade.influxdb_compare:
    data_nodes: "{{ influxdb_to_enterprise_move.data_nodes }}"
    ssl: "{{ influxdb_to_enterprise_move.ssl }}"
    validate_certs: "{{ influxdb_to_enterprise_connection.validate_certs }}"
    ca_path: "{{ influxdb_to_enterprise_ca_path or omit }}"
    patience: "{{ influxdb_to_enterprise_patience }}"
    username: "{{ influxdb_to_enterprise_connection.username or omit }}"
    password: "{{ influxdb_to_enterprise_connection.password or omit }}"
    databases: "{{ influxdb_to_enterprise_move | dbfleet.upgrade.influxdb_to_enterprise('databases') }}"
    method: "{{ 'values' if influxdb_to_enterprise_compare == 'values' else influxdb_to_enterprise_transfer }}"
    bandwidth: "{{ fleet_bandwidth }}"
    accept: "{{ fleet_accept | dbfleet.upgrade.fleet('accepted_ids') }}"
    meta_dir: "{{ influxdb_to_enterprise_source.meta_dir }}"
    data_dir: "{{ influxdb_to_enterprise_source.data_dir }}"
    wal_dir: "{{ influxdb_to_enterprise_source.wal_dir }}"
    state_dir: "{{ fleet_state_dir }}"
    reconnect_timeout: "{{ fleet_reconnect_timeout }}"
    shards: "{{ __influxdb_to_enterprise_cluster.shards | default([]) }}"
  register: __influxdb_to_enterprise_compared
