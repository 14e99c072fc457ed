---
- name: Stop the load
  hosts: localhost
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  tasks:
    - name: Stop the clients
      ansible.builtin.include_tasks: ../shared/tasks/end_clients.yml

    - name: Keep the migration report, which the second run replaces
      ansible.builtin.copy:
        src: "{{ hostvars['db1'].fleet_report_dir }}/"
        dest: "{{ hostvars['db1'].fleet_report_dir }}-moved/"
        mode: preserve
