---
# A replication never returns to a document before its checkpoint, such as one that was purged in the new cluster.
- name: Keep the first comparison
  ansible.builtin.set_fact:
    __cloudant_to_new_cluster_first: "{{ __cloudant_to_new_cluster_comparison }}"

- name: Copy and compare the incomplete databases again
  vars:
    __cloudant_to_new_cluster_names: "{{ __cloudant_to_new_cluster_first | dbfleet.upgrade.cloudant_to_new_cluster('lacking') }}"
    __cloudant_to_new_cluster_since: "0"
  block:
    - name: Replicate from the first sequence
      ansible.builtin.include_tasks: replicate.yml

    - name: Compare again
      ansible.builtin.include_tasks: compare_databases.yml

- name: Merge both comparisons
  ansible.builtin.set_fact:
    __cloudant_to_new_cluster_comparison:
      databases: "{{ __cloudant_to_new_cluster_first.databases | combine(__cloudant_to_new_cluster_comparison.databases) }}"
      recopied: "{{ __cloudant_to_new_cluster_first | dbfleet.upgrade.cloudant_to_new_cluster('lacking') }}"
