---
- name: Refuse to run outside a playbook of the collection
  dbfleet.upgrade.fleet_step: {step: fleet.check_usage}

- name: Replicate the pending databases
  dbfleet.upgrade.couchdb_replication:
    source: "{{ cloudant_to_new_cluster_old }}"
    target: "{{ cloudant_to_new_cluster_new }}"
    databases: "{{ cloudant_to_new_cluster_scene.pending }}"
    state: completed
    in_use: "{{ cloudant_to_new_cluster_scene.in_use }}"
    parallel: "{{ cloudant_to_new_cluster_parallel }}"
    limit: "{{ cloudant_to_new_cluster_limit }}"
  register: __cloudant_to_new_cluster_jobs
  delegate_to: "{{ cloudant_db_delegate }}"
  become: false
  vars:
    ansible_become: false

- name: Fail if the new cluster rejected documents
  dbfleet.upgrade.fleet_step: {step: cloudant_to_new_cluster.require_no_rejections}

- name: Copy security objects, limits and local documents
  dbfleet.upgrade.fleet_step: {step: cloudant_to_new_cluster.copy_metadata}

- name: Build the views of both clusters
  dbfleet.upgrade.fleet_step: {step: cloudant_to_new_cluster.build_views}

- name: Check that writes to the old cluster have stopped
  dbfleet.upgrade.fleet_step: {step: cloudant_to_new_cluster.require_no_writes}
