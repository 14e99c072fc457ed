---
- name: Check that the snapshot can be restored
  ansible.builtin.include_tasks: snapshots.yml
  vars:
    influxdb_backup_dir: "{{ fleet_state_dir }}/backup/{{ (fleet_kept.unfinished or fleet_kept.last).id }}"
    influxdb_check_restore: true

- name: Record what the restore leaves out
  ansible.builtin.set_fact:
    fleet_findings: "{{ fleet_findings + (__influxdb_snapshots | dbfleet.upgrade.influxdb('restore_findings', influxdb_node)) }}"
