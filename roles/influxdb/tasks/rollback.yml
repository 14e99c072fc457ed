---
- name: Locate the rollback package
  dbfleet.upgrade.node_package:
    name: "{{ influxdb_package }}"
    binary: "{{ fleet_node.binary | default(omit, true) }}"
    version: "{{ fleet_plan_node.from }}"
    dest: "{{ fleet_state_dir }}/stage"
    sources: [cache]
    backup_id: "{{ fleet_plan_node.backup_id }}"
  register: __influxdb_old

- name: Locate the metastore backup
  ansible.builtin.include_tasks: read_metastore_backup.yml
  when: fleet_plan_node.from | dbfleet.upgrade.influxdb('has_raft')

- name: Prepare the baseline for verifying the rollback
  ansible.builtin.import_tasks: baseline_rollback.yml

# After a rollback to 0.10 or 0.11, the metadata is that of before the upgrade, and so is the baseline.
- name: Record the service before a requested rollback
  ansible.builtin.include_tasks: service.yml
  vars:
    influxdb_service_state: recorded
  when:
    - influxdb_rollback_is_staged
    - influxdb_node.server is not none
    - not (influxdb_restores or fleet_plan_node.from | dbfleet.upgrade.influxdb('has_raft'))

- name: Restore the old version
  dbfleet.upgrade.node_swap:
    state: restored
    binary: "{{ fleet_node.binary | default(omit, true) }}"
    id: "{{ fleet_plan_node.backup_id }}"
    state_dir: "{{ fleet_state_dir }}"
    service: "{{ influxdb_service }}"
    rollback_files: "{{ [{'src': influxdb_staged_config, 'dest': influxdb_node.config_path, 'replaces': __influxdb_merge.sha256}]
      if influxdb_rollback_is_staged else [] }}"
    keep:
      - "{{ influxdb_node.settings.meta_dir }}"
    folders: "{{ influxdb_node | dbfleet.upgrade.influxdb('folders') }}"
    storage: "{{ influxdb_node | dbfleet.upgrade.influxdb('storage', fleet_plan_node.from, fleet_plan_node.to, influxdb_compaction_guard | bool) }}"
    left_by_new: "{{ influxdb_node | dbfleet.upgrade.influxdb('left_by_new', fleet_plan_node.from, fleet_plan_node.to) }}"
    metastore: "{{ influxdb_metastore or omit }}"
    shards: "{{ influxdb_node | dbfleet.upgrade.influxdb('conversion', influxdb_staged_tsm) }}"
    rollback_package: "{{ __influxdb_old | dbfleet.upgrade.fleet('swap_package') }}"
    snapshot: "{{ (influxdb_node | dbfleet.upgrade.influxdb('snapshot_option', influxdb_restores)) if influxdb_uses_snapshot else omit }}"
    ready: "{{ influxdb_node | dbfleet.upgrade.influxdb('ready', fleet_plan_node.to, influxdb_ready_timeout) }}"
    rollback_ready: "{{ influxdb_node | dbfleet.upgrade.influxdb('ready', fleet_plan_node.from, influxdb_ready_timeout) }}"
    roll_forward: "{{ hostvars['localhost'].fleet_run.direction == 'rollback' and fleet_rollback == 'auto' }}"
    stall_timeout: "{{ fleet_swap_timeout }}"
    reconnect_timeout: "{{ fleet_reconnect_timeout }}"
  register: __influxdb_swap

- name: Record the rollback result
  ansible.builtin.set_fact:
    fleet_swap: "{{ fleet_swap | dbfleet.upgrade.influxdb('swaps', __influxdb_swap) }}"

- name: Query the server
  ansible.builtin.import_tasks: query_server.yml

- name: Fail unless the old version responds
  ansible.builtin.fail:
    msg: "{{ __influxdb_error }}"
  when: __influxdb_error | length > 0
  vars:
    __influxdb_error: "{{ __influxdb_info | dbfleet.upgrade.influxdb('why_not', fleet_plan_node.from) }}"

- name: Compare the service with the baseline
  ansible.builtin.import_tasks: service.yml
  vars:
    influxdb_service_state: compared

- name: Compare the data with the baseline
  ansible.builtin.import_tasks: compare.yml
