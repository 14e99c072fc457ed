---
- name: Record which databases this migration writes to
  ansible.builtin.include_tasks: save_state.yml

# These databases can belong to another batch, and be in use.
- name: Remove the validation exemptions of an interrupted run
  ansible.builtin.include_tasks: remove_exemptions.yml
  vars:
    cloudant_to_new_cluster_exempted: "{{ cloudant_to_new_cluster_scene.exempted }}"

# This shows that the new cluster reaches the old one and has the necessary rights.
- name: Replicate the smallest database
  ansible.builtin.include_tasks: replicate.yml
  vars:
    __cloudant_to_new_cluster_names: "{{ cloudant_to_new_cluster_scene.pending[:1] }}"

- name: Summarize the staging
  ansible.builtin.set_fact:
    fleet_staged_detail: "databases to copy: {{ cloudant_to_new_cluster_scene.pending | length }} of {{ cloudant_to_new_cluster_scene.databases | length }}"
