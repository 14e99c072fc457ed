---
- name: Stop the service, and keep it stopped until the swap
  dbfleet.upgrade.node_hold:
    state_dir: "{{ fleet_state_dir }}"
    service: "{{ influxdb_legacy_service }}"
    state: stopped

- name: Check for a remaining server process
  dbfleet.upgrade.fleet_step: {step: influxdb_legacy.require_stopped}
