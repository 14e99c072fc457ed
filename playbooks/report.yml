---
- name: Render a report again, or merge the reports of several jobs
  hosts: "{{ query('dbfleet.upgrade.fleet_play_hosts', ['localhost', 'all']) }}"
  strategy: ansible.builtin.linear
  any_errors_fatal: false
  gather_facts: false
  become: false
  tasks:
    - name: Render the report
      ansible.builtin.include_role:
        name: dbfleet.upgrade.fleet
        tasks_from: rewrite
