---
- name: Save the migration state
  dbfleet.upgrade.node_note:
    path: "{{ __cloudant_to_new_cluster_state_file }}"
    content: "{{ __cloudant_to_new_cluster_state | default(cloudant_to_new_cluster_scene.state) | to_json }}"
