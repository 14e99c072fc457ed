---
- name: Prepare
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Start the Compose project and load the data
      ansible.builtin.command:
        argv: ["{{ ansible_playbook_python }}", -B, "{{ playbook_dir }}/machine.py", deploy]
      changed_when: true

    - name: Start the clients
      ansible.builtin.import_tasks: ../shared/tasks/start_clients.yml
      vars:
        clients_of: [127.0.0.1, "{{ molecule_ephemeral_directory }}/model.json"]
