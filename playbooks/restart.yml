---
- name: Restart the servers that need it
  ansible.builtin.import_playbook: _engine.yml
  vars:
    fleet_group: all
    fleet_path: auto
    fleet_direction: restart
