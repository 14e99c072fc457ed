---
- name: Stage the new configuration
  dbfleet.upgrade.influxdb_config:
    path: "{{ influxdb_node.config_path }}"
    program: "{{ influxdb_binary }}"
    packaged: "{{ influxdb_offer.conffiles[influxdb_packaged_config] }}"
    from_version: "{{ influxdb_node.version }}"
    to_version: "{{ fleet_target_version }}"
    environment: "{{ influxdb_node.environment }}"
    dest: "{{ influxdb_staged_config }}"

- name: Test that the new version starts with the configuration
  dbfleet.upgrade.influxdb_rehearsal:
    package: "{{ fleet_new_package.path }}"
    program: "{{ influxdb_binary }}"
    staged_config: "{{ influxdb_staged_config }}"
    service: "{{ influxdb_service }}"
    user: "{{ influxdb_node.service.user }}"
    environment_files: "{{ influxdb_node.service.environment_files }}"
  register: __influxdb_start

- name: Fail if the test start failed or reported deprecated settings
  ansible.builtin.fail:
    msg: >-
      {{ fleet_target_version }} does not start with this node's configuration (tested on empty directories): {{ __influxdb_error }}.
      What to do: fix this error and run again.
  when: __influxdb_error | length > 0
  vars:
    __influxdb_error: "{{ __influxdb_start | dbfleet.upgrade.influxdb('rehearsed') }}"

- name: Stage the shard converter
  ansible.builtin.include_tasks: stage_tsm.yml
  when: influxdb_convert_shards | bool and influxdb_node.shards.b1 | length > 0
