---
- name: Change the version
  dbfleet.upgrade.node_swap:
    id: "{{ fleet_plan_node.backup_id }}"
    binary: "{{ fleet_node.binary | default(omit, true) }}"
    state_dir: "{{ fleet_state_dir }}"
    service: "{{ influxdb_enterprise_node.service.name }}"
    package: "{{ fleet_new_package | dbfleet.upgrade.fleet('swap_package') }}"
    rollback_package: "{{ (fleet_old_package | dbfleet.upgrade.fleet('swap_package')) if fleet_old_package else omit }}"
    displaced: "{{ fleet_displaced_packages }}"
    preserve:
      - "{{ influxdb_enterprise_node.config_path }}"
    keep:
      - "{{ influxdb_enterprise_node.settings.meta_dir }}"
    put_back: "{{ __influxdb_enterprise_former | ternary('always', 'if_needed') }}"
    stop_first: "{{ __influxdb_enterprise_former }}"
    folders: "{{ influxdb_enterprise_node | dbfleet.upgrade.influxdb_enterprise('folders') }}"
    keep_unit: "{{ influxdb_enterprise_node.keeps_unit }}"
    storage: "{{ influxdb_enterprise_node | dbfleet.upgrade.influxdb_enterprise('storage', fleet_plan_node.from, fleet_plan_node.to,
      influxdb_enterprise_compaction_guard | bool) or omit }}"
    left_by_new: "{{ influxdb_enterprise_added }}"
    snapshot: "{{ (influxdb_enterprise_node | dbfleet.upgrade.influxdb('snapshot_option')) if influxdb_uses_snapshot else omit }}"
    ready: "{{ influxdb_enterprise_node | dbfleet.upgrade.influxdb_enterprise('ready', fleet_plan_node.to, influxdb_enterprise_ready_timeout) }}"
    rollback_ready: "{{ influxdb_enterprise_node | dbfleet.upgrade.influxdb_enterprise('ready', fleet_plan_node.from, influxdb_enterprise_ready_timeout) }}"
    rollback: "{{ fleet_rollback }}"
    stall_timeout: "{{ fleet_swap_timeout }}"
    reconnect_timeout: "{{ fleet_reconnect_timeout }}"
  register: __influxdb_enterprise_swap
  vars:
    # The old version cannot read the new metadata.
    __influxdb_enterprise_former: "{{ influxdb_enterprise_node.kind == 'meta' and influxdb_enterprise_rewritten }}"

- name: Record the change
  ansible.builtin.set_fact:
    fleet_swap: "{{ __influxdb_enterprise_swap }}"
