---
# Runs on the server's host, so that the hashes do not pass through the controller. A failed dry run means that passwords are needed.
- name: Copy users with their password hashes
  dbfleet.upgrade.influxdb_cluster_users:
    meta_nodes: "{{ influxdb_to_enterprise_hosts | dbfleet.upgrade.influxdb_to_enterprise('addresses', hostvars) }}"
    ssl: "{{ influxdb_to_enterprise_ssl }}"
    validate_certs: "{{ influxdb_to_enterprise_connection.validate_certs }}"
    ca_path: "{{ influxdb_to_enterprise_ca_path or omit }}"
    username: "{{ influxdb_to_enterprise_connection.username or omit }}"
    password: "{{ omit if influxdb_to_enterprise_secret else influxdb_to_enterprise_connection.password or omit }}"
    shared_secret: "{{ influxdb_to_enterprise_secret or omit }}"
    timeout: "{{ influxdb_to_enterprise_connection.timeout }}"
    meta_dir: "{{ influxdb_to_enterprise_source.meta_dir }}"
    users: "{{ influxdb_to_enterprise_move.metadata.users | map(attribute='name')
      | reject('in', influxdb_to_enterprise_passwords | dbfleet.upgrade.fleet('as_dict')) | list }}"
  check_mode: "{{ influxdb_to_enterprise_dry_run or ansible_check_mode }}"
  register: __influxdb_to_enterprise_users
  failed_when: __influxdb_to_enterprise_users.msg is defined and not influxdb_to_enterprise_dry_run
