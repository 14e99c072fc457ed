---
# The replicator's count can include documents that have arrived since.
- name: Find the rejected documents
  ansible.builtin.include_tasks: compare_databases.yml
  vars:
    __cloudant_to_new_cluster_names: "{{ __cloudant_to_new_cluster_jobs | dbfleet.upgrade.cloudant_to_new_cluster('refused') }}"
    __cloudant_to_new_cluster_with_views: false

- name: Fail if rejected documents are missing
  ansible.builtin.fail:
    msg: >-
      The new cluster rejected documents. {{ __cloudant_to_new_cluster_comparison | dbfleet.upgrade.cloudant_to_new_cluster('losses') | join('; ') }}.
      What to do: find the reason in its log. Usual causes are size limits (max_document_size is
      {{ __cloudant_to_new_cluster_target.max_document_size }}), its own validate_doc_update functions, and design documents that its
      JavaScript engine cannot compile. Fix the new cluster or the documents in the old one, and run again.
  when: __cloudant_to_new_cluster_comparison | dbfleet.upgrade.cloudant_to_new_cluster('lacking') | length > 0
