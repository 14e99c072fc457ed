---
- name: Stop changing the data
  hosts: localhost
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  tasks:
    - name: Stop the clients
      ansible.builtin.import_tasks: ../shared/tasks/end_clients.yml
