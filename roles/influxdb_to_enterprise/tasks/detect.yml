---
- name: Inspect the server
  ansible.builtin.include_role:
    name: dbfleet.upgrade.influxdb
    tasks_from: detect
    rolespec_validate: false
    public: true

- name: Query the cluster
  ansible.builtin.import_tasks: cluster.yml

- name: Read the migration state
  ansible.builtin.slurp:
    src: "{{ influxdb_to_enterprise_state_file }}"
  register: __influxdb_to_enterprise_state
  failed_when: false

- name: Read the progress of an earlier join
  dbfleet.upgrade.influxdb_join_info:
    state_dir: "{{ fleet_state_dir }}"
  register: __influxdb_to_enterprise_progress
  when: influxdb_node.state.join is not none

- name: Select the databases and the data nodes
  ansible.builtin.set_fact:
    influxdb_to_enterprise_move: "{{ influxdb_node | dbfleet.upgrade.influxdb_to_enterprise('moving', __influxdb_to_enterprise_api,
      __influxdb_to_enterprise_cluster, influxdb_to_enterprise_hosts, hostvars, __influxdb_to_enterprise_state, __influxdb_to_enterprise_options) }}"
  vars:
    __influxdb_to_enterprise_api: "{{ influxdb_to_enterprise_join.context.api if influxdb_to_enterprise_join else influxdb_api }}"
    __influxdb_to_enterprise_options:
      databases: "{{ influxdb_to_enterprise_patterns }}"
      replication: "{{ influxdb_to_enterprise_replication }}"

- name: Read the metadata of a server that an interrupted run has stopped
  dbfleet.upgrade.influxdb_metastore_info:
    path: "{{ influxdb_to_enterprise_source.meta_dir }}/meta.db"
  register: __influxdb_to_enterprise_stored
  when: influxdb_to_enterprise_move.stopped and not influxdb_to_enterprise_joins

- name: Describe the migration for the planner
  ansible.builtin.set_fact:
    influxdb_to_enterprise_move: "{{ influxdb_to_enterprise_move if __influxdb_to_enterprise_stored is skipped else influxdb_to_enterprise_move
      | dbfleet.upgrade.influxdb_to_enterprise('with_metadata', __influxdb_to_enterprise_stored.metadata, influxdb_to_enterprise_patterns) }}"
    fleet_phases: "{{ ['finish'] if influxdb_to_enterprise_move.stopped else ['copy', 'compare', 'finish'] }}"
    fleet_node: "{{ fleet_node | combine({'package': none, 'disk_needed': 0, 'target_version': influxdb_to_enterprise_move.release,
      'moved': influxdb_to_enterprise_move.note.moved | default(false)}) }}"

- name: Describe the join for the planner
  ansible.builtin.set_fact:
    fleet_phases: [upgrade, copy, compare, finish]
    fleet_node: "{{ fleet_node | dbfleet.upgrade.influxdb_to_enterprise('join_node', influxdb_to_enterprise_join, fleet_packages.new,
      influxdb_to_enterprise_hosts) }}"
    fleet_kept: "{{ fleet_kept | dbfleet.upgrade.influxdb_to_enterprise('join_changes', influxdb_to_enterprise_join) }}"
    influxdb_to_enterprise_move: "{{ influxdb_to_enterprise_saved_move if influxdb_to_enterprise_join else influxdb_to_enterprise_move }}"
    influxdb_to_enterprise_plan: {}
  when: influxdb_to_enterprise_joins
