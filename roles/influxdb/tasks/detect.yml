---
- name: Inspect the package, service, processes and default directories
  dbfleet.upgrade.influxdb_node_info:
    package: "{{ influxdb_package }}"
    program: "{{ influxdb_program | basename }}"
    service: "{{ influxdb_service }}"
    files: ["{{ influxdb_config_path or influxdb_packaged_config }}"]
    state_dir: "{{ fleet_state_dir }}"
    wait: "{{ fleet_swap_timeout }}"
  register: __influxdb_inspection

- name: Read the configuration from its non-default path
  ansible.builtin.slurp:
    src: "{{ influxdb_served_config }}"
  register: __influxdb_config
  failed_when: false
  no_log: true
  when: __influxdb_inspection.files[influxdb_served_config].content is not defined

- name: Determine the effective settings
  ansible.builtin.set_fact:
    influxdb_node: "{{ __influxdb_inspection.node | dbfleet.upgrade.influxdb('configured',
      __influxdb_inspection.files[influxdb_served_config] if __influxdb_config is skipped else __influxdb_config, influxdb_served_config) }}"
    influxdb_offer: "{{ fleet_packages.new }}"

- name: Query the server
  ansible.builtin.import_tasks: query_server.yml
  when: influxdb_node.settings is not none

- name: Inspect the shards in non-default directories
  dbfleet.upgrade.influxdb_shard_info:
    meta_dir: "{{ influxdb_node.settings.meta_dir }}"
    data_dir: "{{ influxdb_node.settings.data_dir }}"
    wal_dir: "{{ influxdb_node.settings.wal_dir }}"
    state_dir: "{{ fleet_state_dir }}"
    user: "{{ influxdb_node.service.user or omit }}"
    process: "{{ influxdb_node.service.pid or omit }}"
  register: __influxdb_shards
  failed_when: false
  when:
    - influxdb_node.settings is not none
    - not influxdb_node | dbfleet.upgrade.influxdb('served_from', __influxdb_inspection.folders, __influxdb_info)

- name: Read the package from the node's repositories
  ansible.builtin.include_tasks: read_repository_package.yml
  when:
    - influxdb_offer.source | default('') == 'repository'
    - influxdb_node.resume is none
  vars:
    influxdb_only_newer: "{{ __influxdb_runs == fleet_target_version and not __influxdb_has_raft }}"
    __influxdb_runs: "{{ (__influxdb_info | default({})).version | default(influxdb_node.version) }}"
    __influxdb_has_raft: "{{ (influxdb_folders.metastore | default({})).raft | default(false) }}"

- name: Record the node's state
  ansible.builtin.set_fact:
    influxdb_node: "{{ __influxdb_node }}"
    influxdb_attempt: 1
    influxdb_announced: []
    __influxdb_merge: {}
    influxdb_uses_snapshot: false
    influxdb_tries: false
    influxdb_unproved: "{{ __influxdb_node | dbfleet.upgrade.influxdb('unproved', hostvars['localhost'].fleet_run.direction, influxdb_restores) }}"
    fleet_kept: "{{ __influxdb_node | dbfleet.upgrade.influxdb('kept', influxdb_restores) }}"
    fleet_unprotected_conffiles: "{{ __influxdb_inspection.node.unprotected_conffiles }}"
    fleet_node: "{{ __influxdb_node | dbfleet.upgrade.influxdb('summary', influxdb_offer, fleet_cluster, fleet_rank | int) }}"
  vars:
    __influxdb_node: "{{ influxdb_node | dbfleet.upgrade.influxdb('asked', __influxdb_server, influxdb_folders, __influxdb_old, __influxdb_options) }}"
    __influxdb_options:
      backup_kind: "{{ influxdb_backup }}"
      convert_shards: "{{ influxdb_convert_shards | bool }}"
    __influxdb_old: "{{ fleet_packages.old.version | default('') }}"
    __influxdb_server: "{{ none if influxdb_node.settings is none else __influxdb_info }}"
