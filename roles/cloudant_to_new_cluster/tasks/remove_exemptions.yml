---
- name: End the replications that have a validation exemption
  dbfleet.upgrade.couchdb_replication:
    source: "{{ cloudant_to_new_cluster_old }}"
    target: "{{ cloudant_to_new_cluster_new }}"
    databases: "{{ cloudant_to_new_cluster_exempted }}"
    in_use: "{{ cloudant_to_new_cluster_exempted }}"
    state: absent
  when: cloudant_to_new_cluster_exempted | length > 0
  delegate_to: "{{ cloudant_db_delegate }}"
  become: false
  vars:
    ansible_become: false
