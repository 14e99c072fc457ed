---
- name: Inspect the package, service and configuration
  dbfleet.upgrade.fleet_step: {step: influxdb_enterprise.inspect_node}

# A task of its own, because it needs the addresses of the cluster's other nodes.
- name: Query the cluster's members and shards
  dbfleet.upgrade.fleet_step: {step: influxdb_enterprise.inspect_cluster}
