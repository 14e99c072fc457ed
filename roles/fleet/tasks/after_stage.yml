---
- name: Repeat the hooks that an earlier run did not finish
  ansible.builtin.include_tasks: hooks_final.yml
  when: fleet_plan_node.state == 'nothing'

- name: Write the full backup
  ansible.builtin.include_tasks: full_backup.yml
  when: fleet_backup_progress == 'due'
