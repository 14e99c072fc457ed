---
- name: Compare the cluster's data with the baseline on its first node
  dbfleet.upgrade.fleet_step: {step: influxdb_legacy.compare_data}

- name: Require unchanged data, and a complete or accepted comparison
  dbfleet.upgrade.fleet_step: {step: influxdb_legacy.require_same_data}

- name: Compare the service with the baseline
  dbfleet.upgrade.fleet_step: {step: influxdb_legacy.compare_service}
