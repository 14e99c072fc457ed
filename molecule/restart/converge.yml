---
- name: Restart
  ansible.builtin.import_playbook: dbfleet.upgrade.restart
  vars:
    fleet_hosts: influxdb
