---
- name: Refuse to run outside a playbook of the collection
  dbfleet.upgrade.fleet_step: {step: fleet.check_usage}

- name: Compare the databases
  dbfleet.upgrade.couchdb_compare:
    source: "{{ cloudant_to_new_cluster_old }}"
    target: "{{ cloudant_to_new_cluster_new }}"
    databases: "{{ cloudant_to_new_cluster_scene.pending }}"
    views: true
    functions: true
    sample: "{{ cloudant_to_new_cluster_sample }}"
    target_since: "{{ cloudant_to_new_cluster_target_since }}"
    work_dir: "{{ cloudant_to_new_cluster_work_dir or omit }}"
  register: __cloudant_to_new_cluster_comparison
  failed_when: __cloudant_to_new_cluster_comparison.databases is not defined
  delegate_to: "{{ cloudant_db_delegate }}"
  become: false
  vars:
    ansible_become: false

- name: Copy missing documents, and record the verified databases
  dbfleet.upgrade.fleet_step: {step: cloudant_to_new_cluster.assess_comparison}

- name: Fail if the clusters differ or were not fully compared
  dbfleet.upgrade.fleet_step: {step: cloudant_to_new_cluster.require_verified}
