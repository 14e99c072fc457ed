---
- name: Prepare the second run
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Record the containers and the report
      ansible.builtin.command:
        argv: ["{{ ansible_playbook_python }}", -B, "{{ playbook_dir }}/machine.py", record]
      changed_when: true

    - name: Stop the clients
      ansible.builtin.import_tasks: ../shared/tasks/end_clients.yml
