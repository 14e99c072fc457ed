---
# Sets __influxdb_info, also if the request fails.
- name: Query the InfluxDB version, metadata and shards
  dbfleet.upgrade.influxdb_info:
    host: "{{ influxdb_api.host }}"
    port: "{{ influxdb_api.port }}"
    ssl: "{{ influxdb_api.ssl }}"
    validate_certs: "{{ influxdb_validate_certs }}"
    ca_path: "{{ influxdb_ca_path or omit }}"
    username: "{{ influxdb_admin_user or omit }}"
    password: "{{ influxdb_admin_password or omit }}"
    timeout: "{{ influxdb_timeout }}"
    gather: "{{ ['version', 'metadata', 'shards'] + (influxdb_node | dbfleet.upgrade.influxdb('asked_for_names')) }}"
  register: __influxdb_info
  failed_when: false
  delegate_to: "{{ influxdb_api_delegate }}"
  become: false
  vars:
    ansible_become: false
