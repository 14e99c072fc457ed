---
- name: Compare the server's files with the cluster
  ansible.builtin.import_tasks: compare_values.yml

- name: Copy and compare what the server received after the last copy
  ansible.builtin.include_tasks: "{{ __influxdb_to_enterprise_step }}.yml"
  loop: [transfer, compare_values]
  loop_control:
    loop_var: __influxdb_to_enterprise_step
  when: __influxdb_to_enterprise_compared.behind

- name: Record the comparison
  ansible.builtin.set_fact:
    fleet_fingerprint: "{{ __influxdb_to_enterprise_compared.comparison }}"
    fleet_phase_detail: >-
      {{ __influxdb_to_enterprise_compared.comparison.sentence }} on every data node ({{ influxdb_to_enterprise_move.data_nodes | length }})

- name: Require a complete comparison without differences
  ansible.builtin.fail:
    msg: "{{ __influxdb_to_enterprise_compared | dbfleet.upgrade.influxdb_to_enterprise('comparison_failure', fleet_accept) }}"
  when: fleet_fingerprint | dbfleet.upgrade.fleet('objection', fleet_accept) | length > 0
