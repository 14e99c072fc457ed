---
# Before 3.0, shards are exposed only on each node's loopback interface.
- name: Start the sync timer
  ansible.builtin.set_fact:
    cloudant_db_sync_begun: "{{ now().timestamp() }}"
    cloudant_db_compared: {}
    cloudant_db_copies: []

- name: Compare the replicas
  ansible.builtin.include_tasks: poll_shards.yml
