---
influxdb_legacy_connection:
  host: "{{ influxdb_legacy_address.host }}"
  port: "{{ influxdb_legacy_address.port }}"
  ssl: "{{ influxdb_legacy_address.ssl }}"
  validate_certs: "{{ influxdb_legacy_validate_certs }}"
  ca_path: "{{ influxdb_legacy_ca_path or none }}"
  username: "{{ influxdb_legacy_admin_user }}"
  password: "{{ influxdb_legacy_admin_password }}"
  timeout: "{{ influxdb_legacy_timeout }}"
