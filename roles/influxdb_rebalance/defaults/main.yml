---
# Described in meta/argument_specs.yml.
influxdb_rebalance_remove: false
influxdb_rebalance_truncate: true
influxdb_rebalance_wait: 0
influxdb_rebalance_copies: 2
influxdb_rebalance_compare: true
influxdb_rebalance_data_dir: /var/lib/influxdb/data
influxdb_rebalance_ssl: false
influxdb_rebalance_method: auto
