---
- name: Compare the databases
  dbfleet.upgrade.couchdb_compare:
    source: "{{ cloudant_to_new_cluster_old }}"
    target: "{{ cloudant_to_new_cluster_new }}"
    databases: "{{ __cloudant_to_new_cluster_names | default(cloudant_to_new_cluster_scene.pending) }}"
    views: "{{ __cloudant_to_new_cluster_with_views | default(true) }}"
    functions: "{{ __cloudant_to_new_cluster_with_views | default(true) }}"
    sample: "{{ cloudant_to_new_cluster_sample }}"
    target_since: "{{ cloudant_to_new_cluster_scene | dbfleet.upgrade.cloudant_to_new_cluster('target_since') }}"
    work_dir: "{{ cloudant_to_new_cluster_work_dir or omit }}"
  register: __cloudant_to_new_cluster_comparison
  failed_when: __cloudant_to_new_cluster_comparison.databases is not defined
  delegate_to: "{{ cloudant_db_delegate }}"
  become: false
  vars:
    ansible_become: false
