---
- name: Upgrade every host by the path for its installed product
  ansible.builtin.import_playbook: _engine.yml
  vars:
    fleet_group: all
    fleet_path: auto
