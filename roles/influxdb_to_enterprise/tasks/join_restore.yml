---
- name: Restore the OSS package, configuration and directories
  dbfleet.upgrade.influxdb_join:
    state: standalone
    state_dir: "{{ fleet_state_dir }}"
    username: "{{ influxdb_to_enterprise_server_connection.username or omit }}"
    password: "{{ influxdb_to_enterprise_server_connection.password if influxdb_to_enterprise_server_connection.username else omit }}"
  register: __influxdb_to_enterprise_converted

# Extra values are clients' writes during the comparison.
- name: Compare the restored files with what the server returns
  dbfleet.upgrade.influxdb_compare:
    data_nodes:
      - host: "{{ influxdb_to_enterprise_node.api.host if influxdb_to_enterprise_node.api.ssl else influxdb_to_enterprise_node.oss_http.host }}"
    port: "{{ influxdb_to_enterprise_node.oss_http.port }}"
    ssl: "{{ influxdb_to_enterprise_node.api.ssl }}"
    validate_certs: "{{ influxdb_to_enterprise_server_connection.validate_certs }}"
    ca_path: "{{ influxdb_to_enterprise_ca_path or omit }}"
    username: "{{ influxdb_to_enterprise_server_connection.username or omit }}"
    password: "{{ influxdb_to_enterprise_server_connection.password or omit }}"
    accept: "{{ influxdb_to_enterprise_accepted + ['values-extra'] }}"
    meta_dir: "{{ influxdb_to_enterprise_node.directories.meta_dir }}"
    data_dir: "{{ influxdb_to_enterprise_node.directories.data_dir }}"
    wal_dir: "{{ influxdb_to_enterprise_node.directories.wal_dir }}"
    state_dir: "{{ fleet_state_dir }}/backup/{{ influxdb_to_enterprise_join.id }}"
    reconnect_timeout: "{{ fleet_reconnect_timeout }}"
  register: __influxdb_to_enterprise_compared

- name: Record the comparison
  ansible.builtin.set_fact:
    fleet_fingerprint: "{{ __influxdb_to_enterprise_compared.comparison }}"
    fleet_swap: "{{ {'outcome': 'rolled_back', 'downtime': __influxdb_to_enterprise_converted.seconds} }}"

- name: Compare the server's service with the baseline
  ansible.builtin.import_tasks: join_service.yml
  vars:
    influxdb_to_enterprise_service: {state: compared, runs: server}

- name: Record that the rollback is complete
  dbfleet.upgrade.influxdb_join:
    state: verified
    state_dir: "{{ fleet_state_dir }}"
  when: fleet_fingerprint | dbfleet.upgrade.fleet('objection', fleet_accept) | length == 0 and not fleet_service.objection
