---
- name: Restart the server, with the hook while_stopped
  ansible.builtin.import_tasks: ../../fleet/tasks/restart_server.yml
