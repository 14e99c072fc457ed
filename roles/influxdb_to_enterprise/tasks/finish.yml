---
- name: Leave it to a person to take the clients off the server
  ansible.builtin.set_fact:
    fleet_waiting: >-
      Data in the cluster: {{ fleet_fingerprint | dbfleet.upgrade.fleet('summary') }}.
      Take the clients off the server, and run again with -e influxdb_to_enterprise_finish=true
    fleet_phase_detail: the server stays in use
  when: not (influxdb_to_enterprise_finish | bool or influxdb_to_enterprise_move.stopped)

- name: Take the server out of use
  ansible.builtin.include_tasks: stop.yml
  when: influxdb_to_enterprise_finish | bool or influxdb_to_enterprise_move.stopped
