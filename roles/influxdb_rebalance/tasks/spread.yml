---
# Copies and moves shards, or only says which; the answer is in __influxdb_rebalance_spread.
- name: Spread the shards over the data nodes
  dbfleet.upgrade.influxdb_cluster_rebalance:
    meta_nodes: "{{ __influxdb_rebalance_cluster | dbfleet.upgrade.influxdb_rebalance('meta_nodes') }}"
    ssl: "{{ influxdb_rebalance_ssl }}"
    validate_certs: "{{ influxdb_rebalance_connection.validate_certs }}"
    ca_path: "{{ influxdb_rebalance_connection.ca_path or omit }}"
    username: "{{ influxdb_rebalance_connection.username or omit }}"
    password: "{{ omit if influxdb_rebalance_secret else influxdb_rebalance_connection.password or omit }}"
    shared_secret: "{{ influxdb_rebalance_secret or omit }}"
    timeout: "{{ influxdb_rebalance_connection.timeout }}"
    room: "{{ __influxdb_rebalance_cluster | dbfleet.upgrade.influxdb_rebalance('room', influxdb_rebalance_hosts, hostvars) }}"
    remove: "{{ influxdb_rebalance_remove }}"
    defer_removal: "{{ influxdb_rebalance_compares }}"
    truncate: "{{ influxdb_rebalance_truncate }}"
    copies: "{{ influxdb_rebalance_copies }}"
    wait: "{{ influxdb_rebalance_wait }}"
  check_mode: "{{ influxdb_rebalance_is_trial or ansible_check_mode }}"
  register: __influxdb_rebalance_spread
  changed_when: __influxdb_rebalance_spread.changed and (ansible_check_mode or not influxdb_rebalance_is_trial)
