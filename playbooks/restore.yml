---
- name: Restore the selected nodes from a full backup
  hosts: "{{ query('dbfleet.upgrade.fleet_play_hosts', fleet_hosts | default('all')) }}"
  strategy: ansible.builtin.linear
  any_errors_fatal: false
  gather_facts: false
  become: true
  vars:
    fleet_group: all
    fleet_path: auto
    fleet_direction: restore
  tasks:
    - name: Restore
      ansible.builtin.include_role:
        name: dbfleet.upgrade.restore
