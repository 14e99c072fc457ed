---
- name: Locate the server's directories
  dbfleet.upgrade.influxdb_join_info:
    state_dir: "{{ fleet_state_dir }}"
  register: __influxdb_to_enterprise_progress

- name: Record whether there is a join to roll back
  ansible.builtin.set_fact:
    fleet_untouched: "{{ not influxdb_to_enterprise_join }}"

- name: Leave the cluster
  ansible.builtin.include_tasks: join_leave.yml
  when: influxdb_to_enterprise_join.phase | default('') in ['started', 'joined', 'leaving']

- name: Restore and verify the OSS server
  ansible.builtin.include_tasks: join_restore.yml
  when: not fleet_untouched
