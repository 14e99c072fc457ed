---
- name: Repeat the backup
  ansible.builtin.include_tasks: backup.yml

- name: Repeat the swap
  ansible.builtin.include_tasks: upgrade.yml
