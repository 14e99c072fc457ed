---
- name: Determine which databases this migration creates
  ansible.builtin.set_fact:
    influxdb_to_enterprise_move: "{{ influxdb_to_enterprise_move
      | combine({'note': influxdb_to_enterprise_move | dbfleet.upgrade.influxdb_to_enterprise('to_note', __influxdb_to_enterprise_metadata)}) }}"

- name: Save the migration state
  dbfleet.upgrade.node_note:
    path: "{{ influxdb_to_enterprise_state_file }}"
    content: "{{ influxdb_to_enterprise_move.note | to_json }}"

- name: Prepare the cluster
  ansible.builtin.include_tasks: copy_stage.yml
  when: not influxdb_to_enterprise_joins

- name: Stage the packages and the configuration
  ansible.builtin.include_tasks: join_stage.yml
  when: influxdb_to_enterprise_joins and not influxdb_to_enterprise_join
