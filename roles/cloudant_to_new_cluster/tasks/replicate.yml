---
# With __cloudant_to_new_cluster_probe, this only finds out whether there is something to copy.
- name: Replicate the databases
  dbfleet.upgrade.couchdb_replication:
    source: "{{ cloudant_to_new_cluster_old }}"
    target: "{{ cloudant_to_new_cluster_new }}"
    databases: "{{ __cloudant_to_new_cluster_names | default(cloudant_to_new_cluster_scene.pending) }}"
    state: completed
    since_seq: "{{ __cloudant_to_new_cluster_since | default(omit) }}"
    in_use: "{{ cloudant_to_new_cluster_scene.in_use }}"
    parallel: "{{ cloudant_to_new_cluster_parallel }}"
    limit: "{{ cloudant_to_new_cluster_limit }}"
  register: __cloudant_to_new_cluster_jobs
  check_mode: "{{ __cloudant_to_new_cluster_probe is defined or ansible_check_mode }}"
  changed_when: __cloudant_to_new_cluster_jobs is changed and __cloudant_to_new_cluster_probe is not defined
  delegate_to: "{{ cloudant_db_delegate }}"
  become: false
  vars:
    ansible_become: false
