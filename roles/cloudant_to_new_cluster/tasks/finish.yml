---
- name: Record the batch as finished
  dbfleet.upgrade.fleet_step: {step: cloudant_to_new_cluster.finish_batch}

- name: Remove the replication documents
  dbfleet.upgrade.couchdb_replication:
    source: "{{ cloudant_to_new_cluster_old }}"
    target: "{{ cloudant_to_new_cluster_new }}"
    databases: "{{ cloudant_to_new_cluster_scene.jobs }}"
    former_sources: "{{ cloudant_to_new_cluster_scene.state.sources }}"
    in_use: "{{ cloudant_to_new_cluster_scene.in_use }}"
    state: absent
  delegate_to: "{{ cloudant_db_delegate }}"
  become: false
  vars:
    ansible_become: false
