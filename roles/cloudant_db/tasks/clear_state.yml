---
- name: Query the node
  ansible.builtin.include_tasks: query_node.yml

- name: Let the node restart in service
  ansible.builtin.include_tasks: settle_config.yml
  vars:
    cloudant_db_settled: "{{ __cloudant_db_server.version }}"
  when: cloudant_db_serves

- name: Remove the records of a node that serves
  ansible.builtin.include_tasks: clear_records.yml
  when: cloudant_db_serves
