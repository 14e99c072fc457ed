---
- name: Remove the backups, snapshots and packages of verified changes
  hosts: "{{ fleet_hosts | default('all') }}"
  gather_facts: false
  become: true
  tasks:
    - name: Clean up
      ansible.builtin.import_role:
        name: dbfleet.upgrade.cleanup
