---
- name: Copy from the running server
  ansible.builtin.include_tasks: copy_live.yml
  when: not influxdb_to_enterprise_joins

- name: Copy from the saved directories
  ansible.builtin.include_tasks: join_copy.yml
  when: influxdb_to_enterprise_joins
