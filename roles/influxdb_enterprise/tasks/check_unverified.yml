---
- name: Identify the unverified change
  ansible.builtin.set_fact:
    influxdb_unproved: "{{ influxdb_enterprise_node | dbfleet.upgrade.influxdb_enterprise('unproved') }}"

- name: Compare the data with its baseline
  ansible.builtin.include_tasks: data_node_step.yml
  vars:
    influxdb_enterprise_step: verify_earlier_change
    influxdb_enterprise_step_host: "{{ inventory_hostname }}"
