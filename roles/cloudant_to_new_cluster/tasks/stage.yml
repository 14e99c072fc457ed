---
- name: Record which databases this migration writes to
  ansible.builtin.include_tasks: save_state.yml

# These databases can belong to another batch, and be in use.
- name: Remove the validation exemptions of an interrupted run
  dbfleet.upgrade.couchdb_replication:
    source: "{{ cloudant_to_new_cluster_old }}"
    target: "{{ cloudant_to_new_cluster_new }}"
    databases: "{{ cloudant_to_new_cluster_scene.exempted }}"
    in_use: "{{ cloudant_to_new_cluster_scene.exempted }}"
    state: absent
  when: cloudant_to_new_cluster_scene.exempted | length > 0
  delegate_to: "{{ cloudant_db_delegate }}"
  become: false
  vars:
    ansible_become: false

# This shows that the new cluster reaches the old one and has the necessary rights.
- name: Replicate the smallest database
  ansible.builtin.include_tasks: replicate.yml
  vars:
    __cloudant_to_new_cluster_names: "{{ cloudant_to_new_cluster_scene.pending[:1] }}"

- name: Summarize the staging
  ansible.builtin.set_fact:
    fleet_staged_detail: "databases to copy: {{ cloudant_to_new_cluster_scene.pending | length }} of {{ cloudant_to_new_cluster_scene.databases | length }}"
