---
# Described in meta/argument_specs.yml. Empty values are detected.
influxdb_enterprise_package: ""
influxdb_enterprise_service: ""
influxdb_enterprise_config_path: ""
influxdb_enterprise_host: ""
influxdb_enterprise_meta_port: 8091
influxdb_enterprise_delegate: localhost
influxdb_enterprise_ca_path: ""
influxdb_enterprise_validate_certs: true
influxdb_enterprise_admin_user: ""
influxdb_enterprise_admin_password: ""
influxdb_enterprise_shared_secret: ""
influxdb_enterprise_internal_shared_secret: ""
influxdb_enterprise_backup: metadata
influxdb_enterprise_balancers: []
influxdb_enterprise_server: ""
influxdb_enterprise_timeout: 30
influxdb_enterprise_ready_timeout: 600
influxdb_enterprise_settle_limit: 120
influxdb_enterprise_handoff_limit: 3600
influxdb_enterprise_compaction_guard: true
