---
- name: Roll back a node that does not depend on restored metadata
  ansible.builtin.include_tasks: swap_back.yml
  vars:
    influxdb_enterprise_unreadable: "{{ influxdb_enterprise_added }}"
  when: influxdb_enterprise_node.kind == 'meta' or not influxdb_enterprise_rewritten

- name: Roll back a data node after the metadata is restored
  ansible.builtin.include_tasks: rollback_data_node.yml
  when:
    - influxdb_enterprise_node.kind == 'data'
    - influxdb_enterprise_rewritten
