---
- name: Stop the service
  ansible.builtin.service:
    name: "{{ influxdb_legacy_service }}"
    state: stopped

- name: Check for a remaining server process
  dbfleet.upgrade.fleet_step: {step: influxdb_legacy.require_stopped}
