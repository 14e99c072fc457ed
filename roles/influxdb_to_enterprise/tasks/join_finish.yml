---
- name: Create the continuous queries and apply the write limits
  ansible.builtin.import_tasks: metadata.yml
  vars:
    influxdb_to_enterprise_with_queries: true
    influxdb_to_enterprise_with_limits: true

- name: Compare the data node's service with the server's
  ansible.builtin.import_tasks: join_service.yml
  vars:
    influxdb_to_enterprise_service: {state: compared, runs: data_node}

- name: Require the same service
  ansible.builtin.fail:
    msg: "{{ fleet_service.objection }}"
  when: fleet_service.objection | length > 0

- name: Record that the join is complete
  dbfleet.upgrade.influxdb_join:
    state: verified
    state_dir: "{{ fleet_state_dir }}"
  register: __influxdb_to_enterprise_converted

- name: Report the new data node
  ansible.builtin.set_fact:
    fleet_swap: "{{ {'outcome': 'swapped', 'downtime': __influxdb_to_enterprise_converted.seconds, 'notes': __influxdb_to_enterprise_notes} }}"
    fleet_phase_detail: "{{ (['The OSS data is kept in ' ~ influxdb_to_enterprise_source.data_dir] + __influxdb_to_enterprise_notes) | join('. ') }}"
  vars:
    __influxdb_to_enterprise_notes: "{{ __influxdb_to_enterprise_rebalanced | dbfleet.upgrade.influxdb_to_enterprise('rebalance_notes') }}"
