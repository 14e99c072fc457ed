---
- name: Look at the node, and at what an earlier run noted there
  dbfleet.upgrade.node_info:
    package: couchdb
    program: beam.smp
    service: couchdb
    files: ["{{ cloudant_to_new_cluster_note }}"]
    state_dir: "{{ fleet_state_dir }}"
  register: __cloudant_to_new_cluster_look

- name: Ask the old cluster what it holds
  ansible.builtin.include_tasks: ask.yml
  vars:
    cloudant_to_new_cluster_server: "{{ cloudant_to_new_cluster_old }}"

- name: Keep the answer
  ansible.builtin.set_fact:
    __cloudant_to_new_cluster_held: "{{ __cloudant_to_new_cluster_answer }}"

- name: Ask the new cluster what it holds
  ansible.builtin.include_tasks: ask.yml
  vars:
    cloudant_to_new_cluster_server: "{{ cloudant_to_new_cluster_new }}"

- name: Note what there is to be moved, and how far it is
  ansible.builtin.set_fact:
    cloudant_to_new_cluster_scene: "{{ __cloudant_to_new_cluster_held | dbfleet.upgrade.cloudant_to_new_cluster('scene', __cloudant_to_new_cluster_answer,
      __cloudant_to_new_cluster_noted, cloudant_to_new_cluster_databases, __cloudant_to_new_cluster_where) }}"
  vars:
    __cloudant_to_new_cluster_noted: "{{ __cloudant_to_new_cluster_look.files[cloudant_to_new_cluster_note]
      | dbfleet.upgrade.cloudant_to_new_cluster('read_note') }}"
    __cloudant_to_new_cluster_where:
      - "{{ cloudant_to_new_cluster_old | dbfleet.upgrade.cloudant_to_new_cluster('url') }}"
      - "{{ cloudant_to_new_cluster_new | dbfleet.upgrade.cloudant_to_new_cluster('url') }}"

- name: Note what was detected
  ansible.builtin.set_fact:
    cloudant_to_new_cluster_compared: "{{ cloudant_to_new_cluster_scene.compared }}"
    fleet_phases: "{{ ['finish'] if cloudant_to_new_cluster_scene.state == 'finishing' else ['copy', 'compare', 'finish'] }}"
    fleet_unprotected_conffiles: "{{ __cloudant_to_new_cluster_look.node.unprotected_conffiles }}"
    fleet_kept: {unfinished: null, last: null, locked: "{{ __cloudant_to_new_cluster_look.node.state.lock is not none }}"}
    fleet_node: "{{ __cloudant_to_new_cluster_look.node
      | dbfleet.upgrade.cloudant_to_new_cluster('summary', cloudant_to_new_cluster_scene, fleet_cluster) }}"
