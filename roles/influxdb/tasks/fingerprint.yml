---
# Sets __influxdb_fingerprint: a new fingerprint, or the comparison with influxdb_baseline.
- name: Fingerprint the data by query
  dbfleet.upgrade.influxdb_fingerprint:
    host: "{{ influxdb_api.host }}"
    port: "{{ influxdb_api.port }}"
    ssl: "{{ influxdb_api.ssl }}"
    validate_certs: "{{ influxdb_validate_certs }}"
    ca_path: "{{ influxdb_ca_path or omit }}"
    username: "{{ influxdb_admin_user or omit }}"
    password: "{{ influxdb_admin_password or omit }}"
    timeout: "{{ influxdb_timeout }}"
    level: "{{ influxdb_query_level | default(fleet_verify_level) }}"
    values: true
    row_budget: "{{ influxdb_fingerprint_row_budget }}"
    baseline: "{{ influxdb_baseline or omit }}"
  register: __influxdb_fingerprint
  delegate_to: "{{ influxdb_api_delegate }}"
  become: false
  vars:
    ansible_become: false
