---
# One task, so that a cluster that is set aside in it cannot resume with another member's stop.
- name: Restart the server, and wait until it responds
  dbfleet.upgrade.fleet_step: {step: influxdb_legacy.restart}
