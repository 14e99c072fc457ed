---
- name: Restore
  ansible.builtin.import_playbook: dbfleet.upgrade.restore
  vars:
    fleet_hosts: influxdb
    fleet_accept: [restore-replaces]
