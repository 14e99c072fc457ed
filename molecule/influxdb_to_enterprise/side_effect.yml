---
- name: Stop the writes
  hosts: localhost
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  tasks:
    - name: Stop the client
      ansible.builtin.include_tasks: ../shared/tasks/end_clients.yml

    - name: Keep the report of the last run, which the next one replaces
      ansible.builtin.copy:
        src: "{{ hostvars.old1.fleet_report_dir }}/"
        dest: "{{ hostvars.old1.fleet_report_dir }}-last/"
        mode: preserve
