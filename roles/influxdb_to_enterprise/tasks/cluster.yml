---
# The inventory does not distinguish meta nodes from data nodes, so all are queried. Callers handle a failure.
- name: Query the meta nodes for members and shards
  dbfleet.upgrade.influxdb_cluster_info:
    meta_nodes: "{{ influxdb_to_enterprise_hosts | dbfleet.upgrade.influxdb_to_enterprise('addresses', hostvars) }}"
    ssl: "{{ influxdb_to_enterprise_ssl }}"
    validate_certs: "{{ influxdb_to_enterprise_connection.validate_certs }}"
    ca_path: "{{ influxdb_to_enterprise_connection.ca_path or omit }}"
    username: "{{ influxdb_to_enterprise_connection.username or omit }}"
    password: "{{ omit if influxdb_to_enterprise_secret else influxdb_to_enterprise_connection.password or omit }}"
    shared_secret: "{{ influxdb_to_enterprise_secret or omit }}"
    timeout: "{{ influxdb_to_enterprise_connection.timeout }}"
  register: __influxdb_to_enterprise_cluster
  failed_when: false
  delegate_to: "{{ influxdb_to_enterprise_delegate }}"
  become: false
  vars:
    ansible_become: false
