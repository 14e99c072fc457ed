---
# Stop first, because systemd still considers a killed server active.
- name: Stop the server
  ansible.builtin.service:
    name: "{{ influxdb_legacy_service }}"
    state: stopped

- name: Start the server
  ansible.builtin.service:
    name: "{{ influxdb_legacy_service }}"
    state: started

- name: Wait until the server responds
  dbfleet.upgrade.fleet_step: {step: influxdb_legacy.await_response}
