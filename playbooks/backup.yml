---
- name: Write a full backup of every node
  hosts: "{{ query('dbfleet.upgrade.fleet_play_hosts', fleet_hosts | default('all')) }}"
  strategy: ansible.builtin.linear
  any_errors_fatal: false
  gather_facts: false
  become: true
  vars:
    fleet_group: all
  tasks:
    - name: Back up
      ansible.builtin.include_role:
        name: dbfleet.upgrade.backup
