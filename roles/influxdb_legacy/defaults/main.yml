---
# Described in meta/argument_specs.yml.
influxdb_legacy_package: influxdb
influxdb_legacy_service: influxdb
influxdb_legacy_program: /usr/bin/influxdb
influxdb_legacy_config_path: /opt/influxdb/shared/config.toml
influxdb_legacy_host: ""
influxdb_legacy_validate_certs: true
influxdb_legacy_ca_path: ""
influxdb_legacy_admin_user: root
influxdb_legacy_admin_password: ""
influxdb_legacy_timeout: 60
influxdb_legacy_ready_timeout: 600
influxdb_legacy_backup: copy
influxdb_legacy_quiet_port: 18086
influxdb_legacy_shard_spaces: {}
influxdb_legacy_pause: 100ms
influxdb_legacy_migration_timeout: 86400
influxdb_legacy_fingerprint_row_budget: 0
influxdb_legacy_cleanup: false
