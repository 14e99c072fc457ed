---
- name: Compare the data node with its baseline
  ansible.builtin.include_tasks: data_node_step.yml
  vars:
    influxdb_enterprise_step: compare_and_mark
    influxdb_enterprise_step_host: "{{ influxdb_enterprise_baseline.host }}"
    influxdb_backup_dir: "{{ hostvars[influxdb_enterprise_baseline.host].influxdb_enterprise_node.state_dir }}/backup/{{ influxdb_enterprise_baseline.id }}"

- name: Record the comparison for that data node
  ansible.builtin.set_fact:
    fleet_fingerprint: "{{ __influxdb_comparison }}"
  delegate_to: "{{ influxdb_enterprise_baseline.host }}"
  delegate_facts: true
