---
- name: Create the users whose passwords were not given
  ansible.builtin.include_tasks: users.yml
  when: __influxdb_to_enterprise_users.created | default([]) | length > 0

- name: Create the metadata and raise the replication factor
  ansible.builtin.import_tasks: metadata.yml

- name: Require that every user was created
  ansible.builtin.fail:
    msg: "Users created since preflight were not copied: {{ __influxdb_to_enterprise_metadata.without_password | join(', ') }}. What to do: run again."
  when: __influxdb_to_enterprise_metadata.without_password | length > 0 and 'password-missing' not in influxdb_to_enterprise_accepted

- name: Copy the data
  ansible.builtin.import_tasks: transfer.yml

- name: Read the free disk space
  ansible.builtin.import_tasks: join_peers.yml

# Truncation would affect every database of the cluster, so it is left to the rebalance playbook. The next phase compares.
- name: Copy the shards that are below their replication factor
  dbfleet.upgrade.influxdb_cluster_rebalance:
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
    room: "{{ influxdb_to_enterprise_peers | dbfleet.upgrade.influxdb_to_enterprise('free_space', __influxdb_to_enterprise_cluster, hostvars,
      inventory_hostname, influxdb_to_enterprise_node.address) or omit }}"
    truncate: false
    compare: false
  register: __influxdb_to_enterprise_rebalanced
  delegate_to: "{{ influxdb_to_enterprise_delegate }}"
  become: false
  vars:
    ansible_become: false

- name: Record the copy
  ansible.builtin.set_fact:
    fleet_phase_detail: "{{ __influxdb_to_enterprise_sent | dbfleet.upgrade.influxdb_to_enterprise('sent') }}"
