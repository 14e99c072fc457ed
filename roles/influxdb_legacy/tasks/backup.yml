---
- name: Back up the configuration and service scripts, and record the service
  dbfleet.upgrade.fleet_step: {step: influxdb_legacy.back_up_files}

- name: Take the fingerprint of the cluster on its first node
  dbfleet.upgrade.fleet_step: {step: influxdb_legacy.take_baseline}

- name: Require a complete or accepted fingerprint, and store it on every member
  dbfleet.upgrade.fleet_step: {step: influxdb_legacy.store_baseline}
