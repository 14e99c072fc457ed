---
- name: Query the server
  ansible.builtin.include_tasks: query_server.yml
  when: fleet_plan_node.state == 'upgrade'

- name: Fail unless the target version responds
  ansible.builtin.fail:
    msg: "{{ __influxdb_error }}"
  when: __influxdb_error | length > 0
  vars:
    __influxdb_error: "{{ __influxdb_info | dbfleet.upgrade.influxdb('why_not', fleet_plan_node.to) }}"

- name: Compare the service with the baseline
  ansible.builtin.include_tasks: service.yml
  vars:
    influxdb_service_state: compared
  when: fleet_plan_node.state == 'upgrade'

- name: Compare the data with the baseline
  ansible.builtin.include_tasks: compare.yml
  when: fleet_plan_node.state == 'upgrade'

- name: Save the verdict of an earlier, unverified change
  ansible.builtin.include_tasks: save_earlier_verdict.yml
  when:
    - fleet_plan_node.state == 'nothing'
    - influxdb_unproved | length > 0

- name: Record the verification result
  ansible.builtin.set_fact:
    fleet_fingerprint: "{{ __influxdb_result }}"
    fleet_phase_detail: "{{ fleet_plan_node.to }} responds{{ (', ' ~ __influxdb_result.sentence) if __influxdb_result else '' }}"
  vars:
    __influxdb_result: "{{ fleet_fingerprint or influxdb_unproved.comparison | default({}) }}"
