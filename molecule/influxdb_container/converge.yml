---
- name: Upgrade
  ansible.builtin.import_playbook: dbfleet.upgrade.influxdb
