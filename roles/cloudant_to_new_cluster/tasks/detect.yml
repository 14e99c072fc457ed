---
- name: Inspect the node and read the migration state
  dbfleet.upgrade.node_info:
    package: couchdb
    program: beam.smp
    service: couchdb
    files: ["{{ __cloudant_to_new_cluster_state_file }}"]
    state_dir: "{{ fleet_state_dir }}"
  register: __cloudant_to_new_cluster_node

- name: Determine what is left to migrate
  vars:
    __cloudant_to_new_cluster_detailed: [source, target]
    __cloudant_to_new_cluster_state: "{{ __cloudant_to_new_cluster_node.files[__cloudant_to_new_cluster_state_file]
      | dbfleet.upgrade.cloudant_to_new_cluster('read_note') | dbfleet.upgrade.cloudant_to_new_cluster('load') }}"
  block:
    - name: Query both clusters
      ansible.builtin.include_tasks: query.yml

    - name: Select the databases
      ansible.builtin.set_fact:
        cloudant_to_new_cluster_scene: "{{ __cloudant_to_new_cluster_state | dbfleet.upgrade.cloudant_to_new_cluster('scene',
          __cloudant_to_new_cluster_source, __cloudant_to_new_cluster_target, __cloudant_to_new_cluster_request) }}"
      vars:
        __cloudant_to_new_cluster_request:
          patterns: "{{ __cloudant_to_new_cluster_patterns }}"
          finish: "{{ cloudant_to_new_cluster_finish | bool }}"
          accept: "{{ fleet_accept | dbfleet.upgrade.fleet('as_list') }}"
          urls:
            - "{{ cloudant_to_new_cluster_old | dbfleet.upgrade.cloudant_to_new_cluster('url') }}"
            - "{{ cloudant_to_new_cluster_new | dbfleet.upgrade.cloudant_to_new_cluster('url') }}"

- name: Describe the node for the planner
  ansible.builtin.set_fact:
    fleet_phases: [copy, compare, finish]
    fleet_unprotected_conffiles: "{{ __cloudant_to_new_cluster_node.node.unprotected_conffiles }}"
    fleet_kept: {unfinished: null, last: null, locked: "{{ __cloudant_to_new_cluster_node.node.state.lock is not none }}"}
    fleet_node: "{{ __cloudant_to_new_cluster_node.node | dbfleet.upgrade.cloudant_to_new_cluster('summary', cloudant_to_new_cluster_scene,
      __cloudant_to_new_cluster_source, __cloudant_to_new_cluster_target, fleet_cluster) }}"
