---
- name: Render a report again, or merge the reports of several jobs
  # --limit removes localhost. Any host that it leaves can stand in.
  hosts: "{{ query('dbfleet.upgrade.fleet_play_hosts', ['localhost', 'all'] if ansible_limit | default('') else 'localhost') }}"
  strategy: ansible.builtin.linear
  any_errors_fatal: false
  gather_facts: false
  become: false
  vars_files: [vars/controller_login.yml]
  tasks:
    - name: Render the report
      ansible.builtin.include_role:
        name: dbfleet.upgrade.fleet
        tasks_from: rewrite
