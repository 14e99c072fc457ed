---
- name: Require a passed comparison
  ansible.builtin.fail:
    msg: "{{ fleet_fingerprint | default({}) | dbfleet.upgrade.fleet('objection') }}"
  when: fleet_fingerprint | default({}) | dbfleet.upgrade.fleet('objection') | length > 0

# If the run is interrupted after this, the next one finds the remaining replication documents and removes them.
- name: Record the batch as finished
  ansible.builtin.include_tasks: save_state.yml
  vars:
    __cloudant_to_new_cluster_state: "{{ cloudant_to_new_cluster_scene | dbfleet.upgrade.cloudant_to_new_cluster('finished') }}"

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

- name: Summarize the cleanup
  ansible.builtin.set_fact:
    fleet_phase_detail: replication documents removed; the old cluster keeps its data
