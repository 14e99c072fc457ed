---
- name: Derive the server's configuration from the data node's
  dbfleet.upgrade.influxdb_join_rollback:
    state_dir: "{{ fleet_state_dir }}"
    environment: "{{ influxdb_node.environment }}"
    users: "{{ __influxdb_to_enterprise_cluster_users.results | default([]) | selectattr('metadata', 'defined')
      | map(attribute='metadata.users') | first | default(omit) }}"
    username: "{{ influxdb_to_enterprise_server_connection.username }}"
  check_mode: "{{ influxdb_to_enterprise_dry_run or ansible_check_mode }}"
  register: __influxdb_to_enterprise_progress
