---
# Described in meta/argument_specs.yml.
influxdb_to_enterprise_cluster: ""
influxdb_to_enterprise_databases: []
influxdb_to_enterprise_replication: 0
influxdb_to_enterprise_passwords: {}
influxdb_to_enterprise_conflicts: keep
influxdb_to_enterprise_transfer: auto
influxdb_to_enterprise_compare: auto
influxdb_to_enterprise_influxd_ctl: ""
influxdb_to_enterprise_ssl: false
influxdb_to_enterprise_ca_path: ""
influxdb_to_enterprise_patience: 600
influxdb_to_enterprise_watch: 10
influxdb_to_enterprise_wait: 0
influxdb_to_enterprise_finish: false
influxdb_to_enterprise_method: copy
influxdb_to_enterprise_hostname: ""
influxdb_to_enterprise_license_key: ""
influxdb_to_enterprise_license_path: ""
influxdb_to_enterprise_config: {}
