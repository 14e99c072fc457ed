---
- name: Rebalance the shards
  dbfleet.upgrade.influxdb_cluster_rebalance:
    meta_nodes: "{{ __influxdb_rebalance_cluster | dbfleet.upgrade.influxdb_rebalance('meta_nodes') }}"
    ssl: "{{ influxdb_rebalance_ssl }}"
    validate_certs: "{{ influxdb_rebalance_connection.validate_certs }}"
    ca_path: "{{ influxdb_rebalance_connection.ca_path or omit }}"
    username: "{{ influxdb_rebalance_connection.username or omit }}"
    password: "{{ omit if influxdb_rebalance_secret else influxdb_rebalance_connection.password or omit }}"
    shared_secret: "{{ influxdb_rebalance_secret or omit }}"
    timeout: "{{ influxdb_rebalance_connection.timeout }}"
    data_nodes: "{{ influxdb_rebalance_data_nodes }}"
    data_password: "{{ influxdb_rebalance_connection.password or omit }}"
    method: "{{ influxdb_rebalance_method }}"
    room: "{{ __influxdb_rebalance_cluster | dbfleet.upgrade.influxdb_rebalance('room', influxdb_rebalance_hosts, hostvars) }}"
    remove: "{{ influxdb_rebalance_remove }}"
    compare: "{{ influxdb_rebalance_compare }}"
    accept: "{{ fleet_accept | default([]) | dbfleet.upgrade.influxdb_rebalance('accepted') }}"
    truncate: "{{ influxdb_rebalance_truncate }}"
    copies: "{{ influxdb_rebalance_copies }}"
    wait: "{{ influxdb_rebalance_wait }}"
  check_mode: "{{ influxdb_rebalance_check_only or ansible_check_mode }}"
  register: __influxdb_rebalance_result
  changed_when: __influxdb_rebalance_result is changed and (ansible_check_mode or not influxdb_rebalance_check_only)
