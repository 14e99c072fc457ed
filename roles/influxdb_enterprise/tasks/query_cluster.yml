---
# Registers __influxdb_enterprise_cluster, also on failure. If influxdb_enterprise_awaited is a version, retries until the cluster is
# healthy and this node runs it; if it is empty, until there is a leader. influxdb_enterprise_since adds a replica comparison.
- name: Query members and shards
  dbfleet.upgrade.influxdb_cluster_info:
    meta_nodes: "{{ influxdb_enterprise_members | dbfleet.upgrade.influxdb_enterprise('addresses', 'meta') }}"
    ssl: "{{ influxdb_enterprise_members | dbfleet.upgrade.influxdb_enterprise('speaks_https', 'meta') }}"
    data_nodes: "{{ influxdb_enterprise_members | dbfleet.upgrade.influxdb_enterprise('endpoints') }}"
    validate_certs: "{{ influxdb_enterprise_validate_certs }}"
    ca_path: "{{ influxdb_enterprise_ca_path or omit }}"
    username: "{{ influxdb_enterprise_admin_user or omit }}"
    password: "{{ omit if influxdb_enterprise_shared_secret else influxdb_enterprise_admin_password or omit }}"
    shared_secret: "{{ influxdb_enterprise_shared_secret or omit }}"
    data_password: "{{ influxdb_enterprise_admin_password or omit }}"
    compare_since: "{{ influxdb_enterprise_since | default(omit) }}"
    accept: "{{ fleet_accept | dbfleet.upgrade.fleet('accepted_ids') if influxdb_enterprise_since is defined else omit }}"
    timeout: "{{ influxdb_enterprise_timeout }}"
    license: "{{ influxdb_enterprise_awaited is undefined }}"
    patience: "{{ 0 if influxdb_enterprise_awaited is defined else omit }}"
  register: __influxdb_enterprise_cluster
  failed_when: false
  until: influxdb_enterprise_awaited is undefined
    or __influxdb_enterprise_cluster | dbfleet.upgrade.influxdb_enterprise('not_settled', influxdb_enterprise_node, influxdb_enterprise_awaited) | length == 0
  retries: "{{ influxdb_enterprise_settle_limit | int // 2 }}"
  delay: 2
  delegate_to: "{{ influxdb_enterprise_delegate }}"
  become: false
  vars:
    ansible_become: false
