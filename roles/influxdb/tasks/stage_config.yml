---
- name: Stage the new configuration
  dbfleet.upgrade.influxdb_config:
    path: "{{ influxdb_node.config_path }}"
    program: "{{ influxdb_binary }}"
    method: "{{ influxdb_config_method }}"
    packaged: "{{ influxdb_offer.conffiles[influxdb_packaged_config] }}"
    from_version: "{{ influxdb_node.version }}"
    to_version: "{{ fleet_target_version }}"
    environment: "{{ influxdb_node.environment }}"
    dest: "{{ influxdb_staged_config }}"
  register: __influxdb_merge

- name: Test the new version
  ansible.builtin.import_tasks: test_start.yml
  vars:
    influxdb_next: {version: "{{ fleet_target_version }}", package: "{{ fleet_new_package.path }}"}

- name: Stage the shard converter
  ansible.builtin.include_tasks: stage_tsm.yml
  when: influxdb_convert_shards | bool and influxdb_node.shards.b1 | length > 0
