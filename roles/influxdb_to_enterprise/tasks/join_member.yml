---
- name: Check or change the data node's membership
  dbfleet.upgrade.influxdb_cluster_member:
    meta_nodes: "{{ __influxdb_to_enterprise_cluster | dbfleet.upgrade.influxdb_rebalance('meta_nodes') }}"
    ssl: "{{ influxdb_to_enterprise_ssl }}"
    validate_certs: "{{ influxdb_to_enterprise_connection.validate_certs }}"
    ca_path: "{{ influxdb_to_enterprise_connection.ca_path or omit }}"
    username: "{{ influxdb_to_enterprise_connection.username or omit }}"
    password: "{{ omit if influxdb_to_enterprise_secret else influxdb_to_enterprise_connection.password or omit }}"
    shared_secret: "{{ influxdb_to_enterprise_secret or omit }}"
    timeout: "{{ influxdb_to_enterprise_connection.timeout }}"
    data_nodes: "{{ influxdb_to_enterprise_endpoints }}"
    data_password: "{{ influxdb_to_enterprise_connection.password or omit }}"
    method: "{{ influxdb_to_enterprise_first_host.influxdb_rebalance_method | default('auto') }}"
    kind: data
    address: "{{ influxdb_to_enterprise_node.address }}"
    state: "{{ influxdb_to_enterprise_member.state }}"
    force: "{{ influxdb_to_enterprise_member.force }}"
    accept: "{{ influxdb_to_enterprise_member.accept | default([]) }}"
  check_mode: "{{ influxdb_to_enterprise_dry_run or ansible_check_mode }}"
  register: __influxdb_to_enterprise_membership
  changed_when: __influxdb_to_enterprise_membership is changed and not influxdb_to_enterprise_dry_run
  failed_when: __influxdb_to_enterprise_membership.msg is defined and not influxdb_to_enterprise_dry_run
  delegate_to: "{{ influxdb_to_enterprise_delegate }}"
  become: false
  vars:
    ansible_become: false
