---
- name: Wait for the operator to switch the clients
  ansible.builtin.set_fact:
    fleet_waiting: >-
      Data in the cluster: {{ fleet_fingerprint | dbfleet.upgrade.fleet('summary') }}.
      Take the clients off the server, and run again with -e influxdb_to_enterprise_finish=true
    fleet_phase_detail: the server stays in use
  when: not (influxdb_to_enterprise_joins or influxdb_to_enterprise_finish | bool or influxdb_to_enterprise_move.stopped)

- name: Retire the server
  ansible.builtin.include_tasks: stop.yml
  when: not influxdb_to_enterprise_joins and (influxdb_to_enterprise_finish | bool or influxdb_to_enterprise_move.stopped)

- name: Complete the join
  ansible.builtin.include_tasks: join_finish.yml
  when: influxdb_to_enterprise_joins
