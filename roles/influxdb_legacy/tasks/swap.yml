---
- name: Stop every node of the cluster
  ansible.builtin.include_tasks: stop.yml
  when: influxdb_legacy_members | length > 1

- name: Swap the package
  dbfleet.upgrade.node_swap:
    id: "{{ fleet_plan_node.backup_id }}"
    state_dir: "{{ fleet_state_dir }}"
    service: "{{ influxdb_legacy_service }}"
    package: "{{ fleet_new_package | dbfleet.upgrade.fleet('swap_package') }}"
    rollback_package: "{{ (fleet_old_package | dbfleet.upgrade.fleet('swap_package')) if fleet_old_package else omit }}"
    displaced: "{{ fleet_displaced_packages }}"
    files: "{{ [__influxdb_legacy_temporary] if influxdb_legacy_migrates | bool else [] }}"
    preserve: "{{ [] if influxdb_legacy_migrates | bool else [influxdb_legacy_config_path] }}"
    keep: "{{ influxdb_legacy_node | dbfleet.upgrade.influxdb_legacy('kept_paths', fleet_plan_node.path, influxdb_legacy_backup) }}"
    put_back: always
    stop_first: true
    serving: "{{ influxdb_legacy_members | length == 1 and not influxdb_legacy_migrates | bool }}"
    ready: "{{ __influxdb_legacy_new | dbfleet.upgrade.influxdb_legacy('ready', fleet_plan_node.to, influxdb_legacy_ready_timeout, influxdb_legacy_ca_path) }}"
    rollback_ready: "{{ influxdb_legacy_own_address | dbfleet.upgrade.influxdb_legacy('ready', fleet_plan_node.from, influxdb_legacy_ready_timeout,
      influxdb_legacy_ca_path) }}"
    # A cluster member must not roll back alone.
    rollback: "{{ fleet_rollback if influxdb_legacy_members | length == 1 else 'manual' }}"
    stall_timeout: "{{ fleet_swap_timeout }}"
    reconnect_timeout: "{{ fleet_reconnect_timeout }}"
  register: __influxdb_legacy_swap
  vars:
    # The backup's copy comes back later, so it must be the current file.
    __influxdb_legacy_temporary:
      src: "{{ influxdb_legacy_staged_config }}"
      dest: "{{ influxdb_legacy_config_path }}"
      replaces: "{{ '' if influxdb_legacy_closed | bool
        else __influxdb_legacy_copies.files | selectattr('path', 'eq', influxdb_legacy_config_path) | map(attribute='sha256') | join }}"
    __influxdb_legacy_quiet: {host: "{{ influxdb_legacy_own_address.host }}", port: "{{ influxdb_legacy_quiet_port }}", ssl: false}
    __influxdb_legacy_new: "{{ __influxdb_legacy_quiet if influxdb_legacy_migrates | bool else influxdb_legacy_own_address }}"

- name: Record the swap result
  ansible.builtin.set_fact:
    fleet_swap: "{{ __influxdb_legacy_swap }}"

- name: Require the new version to be running
  ansible.builtin.fail:
    msg: "{{ fleet_swap.error }}"
  when: fleet_swap.outcome not in ['swapped', 'unchanged']
