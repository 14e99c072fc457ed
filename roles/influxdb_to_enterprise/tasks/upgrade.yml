---
- name: Require that writes have stopped, and record the server's service
  dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.begin_join}

- name: Replace the server with an empty data node
  dbfleet.upgrade.influxdb_join:
    state: data_node
    state_dir: "{{ fleet_state_dir }}"
    plan: "{{ influxdb_to_enterprise_plan or omit }}"

- name: Locate the server's directories
  dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.locate_directories}

- name: Add the data node to the cluster
  dbfleet.upgrade.influxdb_cluster_member:
    kind: data
    address: "{{ influxdb_to_enterprise_data_node.address }}"
    state: present
    force: true  # only waives unreadable statistics; a node that reports shards is still refused
    meta_nodes: "{{ influxdb_to_enterprise_endpoints.meta_nodes }}"
    ssl: "{{ influxdb_to_enterprise_ssl }}"
    validate_certs: "{{ influxdb_to_enterprise_target.validate_certs }}"
    ca_path: "{{ influxdb_to_enterprise_target.ca_path or omit }}"
    username: "{{ influxdb_to_enterprise_target.username or omit }}"
    password: "{{ omit if __influxdb_to_enterprise_secret else __influxdb_to_enterprise_password or omit }}"
    shared_secret: "{{ __influxdb_to_enterprise_secret or omit }}"
    timeout: "{{ influxdb_to_enterprise_target.timeout }}"
    data_nodes: "{{ influxdb_to_enterprise_endpoints.data_nodes }}"
    data_password: "{{ __influxdb_to_enterprise_password or omit }}"
    method: "{{ influxdb_to_enterprise_target.method }}"
  no_log: true  # display_args_to_stdout would show the password
  delegate_to: "{{ influxdb_to_enterprise_target.delegate }}"
  become: false
  vars:
    ansible_become: false

- name: Select the final metadata and all data nodes
  dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.select_data_nodes}
