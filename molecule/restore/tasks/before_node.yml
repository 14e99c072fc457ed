---
- name: Stop the clients, which take any failed request for an error
  ansible.builtin.import_tasks: ../../shared/tasks/end_clients.yml
  delegate_to: localhost
  become: false
