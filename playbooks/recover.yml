---
- name: Recover from an interrupted run
  ansible.builtin.import_playbook: _engine.yml
  vars:
    fleet_group: all
    fleet_path: auto
    fleet_direction: recover
    # A selected CouchDB node that SSH cannot reach leaves maintenance mode through its API.
    fleet_remote_role: "{{ 'cloudant_db' if (fleet_hosts is defined or ansible_limit | default('')) and cloudant_db_admin_user is defined else '' }}"
