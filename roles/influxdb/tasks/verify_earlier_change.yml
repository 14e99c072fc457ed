---
# An unverified change keeps its baseline, because a new one would hide any loss.
- name: Compare the data with the baseline of the unverified change
  ansible.builtin.include_tasks: comparison.yml
  vars:
    influxdb_backup_dir: "{{ fleet_state_dir }}/backup/{{ influxdb_unproved.id }}"

- name: Record what the unverified change lost
  ansible.builtin.set_fact:
    influxdb_unproved: "{{ influxdb_unproved | combine({'comparison': __influxdb_comparison}) }}"
    fleet_findings: "{{ fleet_findings + (influxdb_unproved | dbfleet.upgrade.influxdb('missing', __influxdb_comparison)) }}"
