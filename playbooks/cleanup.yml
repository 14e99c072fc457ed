---
- name: Remove the backups, snapshots and packages of verified changes
  hosts: "{{ query('dbfleet.upgrade.fleet_play_hosts', fleet_hosts | default('all')) }}"
  strategy: ansible.builtin.linear
  any_errors_fatal: false
  gather_facts: false
  become: true
  tasks:
    - name: Check the variable names
      ansible.builtin.include_role:
        name: dbfleet.upgrade.fleet
        tasks_from: spelling
      run_once: true

    # Included, so that --start-at-task cannot skip its checks.
    - name: Clean up
      ansible.builtin.include_role:
        name: dbfleet.upgrade.cleanup
