---
- name: Stop the service, and keep it stopped until the swap
  dbfleet.upgrade.fleet_step: {step: influxdb_legacy.hold_stopped}

- name: Check for a remaining server process
  dbfleet.upgrade.fleet_step: {step: influxdb_legacy.require_stopped}
