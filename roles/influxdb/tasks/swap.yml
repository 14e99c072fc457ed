---
- name: Repeat the backup
  ansible.builtin.include_tasks: backup.yml
  when: influxdb_attempt | int > 1

- name: Locate the metastore backup
  ansible.builtin.include_tasks: read_metastore_backup.yml
  when: fleet_plan_node.from | dbfleet.upgrade.influxdb('has_raft')

- name: Swap to the target version
  dbfleet.upgrade.node_swap:
    id: "{{ fleet_plan_node.backup_id }}"
    binary: "{{ fleet_node.binary | default(omit, true) }}"
    state_dir: "{{ fleet_state_dir }}"
    service: "{{ influxdb_service }}"
    package: "{{ fleet_new_package | dbfleet.upgrade.fleet('swap_package') }}"
    rollback_package: "{{ (fleet_old_package | dbfleet.upgrade.fleet('swap_package')) if fleet_old_package else omit }}"
    displaced: "{{ fleet_displaced_packages }}"
    files:
      - src: "{{ influxdb_staged_config }}"
        dest: "{{ influxdb_node.config_path }}"
        replaces: "{{ __influxdb_merge.sha256 | default(omit) }}"
    keep:
      - "{{ influxdb_node.settings.meta_dir }}"
    folders: "{{ influxdb_node | dbfleet.upgrade.influxdb('folders') }}"
    keep_unit: "{{ influxdb_node.keeps_unit }}"
    storage: "{{ influxdb_node | dbfleet.upgrade.influxdb('storage', fleet_plan_node.from, fleet_plan_node.to, influxdb_compaction_guard | bool) }}"
    left_by_new: "{{ influxdb_node | dbfleet.upgrade.influxdb('left_by_new', fleet_plan_node.from, fleet_plan_node.to) }}"
    metastore: "{{ influxdb_metastore or omit }}"
    shards: "{{ (influxdb_node | dbfleet.upgrade.influxdb('conversion', influxdb_staged_tsm)) if influxdb_convert_shards | bool else omit }}"
    snapshot: "{{ (influxdb_node | dbfleet.upgrade.influxdb('snapshot_option')) if influxdb_uses_snapshot else omit }}"
    ready: "{{ influxdb_node | dbfleet.upgrade.influxdb('ready', fleet_plan_node.to, influxdb_ready_timeout) }}"
    rollback_ready: "{{ influxdb_node | dbfleet.upgrade.influxdb('ready', fleet_plan_node.from, influxdb_ready_timeout) }}"
    rollback: "{{ fleet_rollback }}"
    stall_timeout: "{{ fleet_swap_timeout }}"
    reconnect_timeout: "{{ fleet_reconnect_timeout }}"
  register: __influxdb_swap

- name: Record the swap result
  ansible.builtin.set_fact:
    fleet_swap: "{{ fleet_swap | dbfleet.upgrade.influxdb('swaps', __influxdb_swap) }}"
    fleet_phase_detail: "{{ fleet_plan_node.to }} serves, down for {{ __influxdb_swap | dbfleet.upgrade.influxdb('downtime') }}"
    influxdb_attempt: "{{ influxdb_attempt | int + 1 }}"

# The swap rolls back if the metadata changed after its backup, or if a b1 or bz1 shard has unflushed points. The restart of
# the old version flushes them.
- name: Retry the swap
  ansible.builtin.include_tasks: swap.yml
  when:
    - fleet_swap.reason in ['metastore-stale', 'shards-unflushed']
    - influxdb_attempt | int <= influxdb_metastore_attempts | int
