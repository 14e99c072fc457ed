---
- name: Compare what the data node holds with what it was
  ansible.builtin.include_tasks: count.yml
  vars:
    influxdb_enterprise_count: compare_and_mark
    influxdb_enterprise_counted: "{{ influxdb_enterprise_proof.host }}"
    influxdb_backup_dir: "{{ fleet_state_dir }}/backup/{{ influxdb_enterprise_proof.id }}"

- name: Record the comparison for that data node
  ansible.builtin.set_fact:
    fleet_fingerprint: "{{ __influxdb_comparison }}"
  delegate_to: "{{ influxdb_enterprise_proof.host }}"
  delegate_facts: true
