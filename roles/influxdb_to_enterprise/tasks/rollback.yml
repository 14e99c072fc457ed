---
- name: Read the progress, and prepare the server's configuration
  ansible.builtin.import_tasks: join_carry.yml

- name: Record whether there is a join to roll back
  ansible.builtin.set_fact:
    fleet_untouched: "{{ not influxdb_to_enterprise_join }}"

# After an unfinished join, the server is compared with its own baseline.
- name: Record the data node's service
  ansible.builtin.include_tasks: join_service.yml
  vars:
    influxdb_to_enterprise_service:
      state: recorded
      runs: data_node
      config: "{{ __influxdb_to_enterprise_progress.config | default(none) }}"
      announced: "{{ __influxdb_to_enterprise_progress.announced }}"
  when: influxdb_to_enterprise_join.phase | default('') == 'joined'

- name: Leave the cluster
  ansible.builtin.include_tasks: join_leave.yml
  when: influxdb_to_enterprise_join.phase | default('') in ['started', 'joined', 'leaving']

- name: Restore and verify the OSS server
  ansible.builtin.include_tasks: join_restore.yml
  when: not fleet_untouched
