---
- name: Restart the server, with the hook while_stopped
  ansible.builtin.include_role:
    name: dbfleet.upgrade.fleet
    tasks_from: restart_server
    rolespec_validate: false
