---
- name: Stage the data node package and the packages that it replaces
  dbfleet.upgrade.node_package:
    name: "{{ item.name }}"
    version: "{{ item.version }}"
    arch: "{{ item.arch | default(omit) }}"
    dest: "{{ fleet_state_dir }}/stage"
    src: "{{ item.path | default(omit) }}"
    sha256: "{{ item.sha256 | default(omit) }}"
    binary: "{{ item.binary | default(omit, true) }}"
    sources: [cache, installed]
  loop: "{{ [fleet_packages.new | combine({'binary': influxdb_to_enterprise_binary})] + influxdb_to_enterprise_replaced }}"
  loop_control:
    label: "{{ item.name }}"
  register: __influxdb_to_enterprise_staged

- name: Stage the data node's configuration
  dbfleet.upgrade.node_note:
    path: "{{ influxdb_to_enterprise_staged_config }}"
    content: "{{ __influxdb_to_enterprise_file
      | dbfleet.upgrade.influxdb_to_enterprise('node_config', influxdb_node, influxdb_to_enterprise_config_options) }}"
  no_log: true

- name: Record the staged files
  ansible.builtin.set_fact:
    influxdb_to_enterprise_plan: "{{ influxdb_node | dbfleet.upgrade.influxdb_to_enterprise('join_plan', influxdb_to_enterprise_node,
      influxdb_to_enterprise_move, __influxdb_to_enterprise_staged.results, influxdb_ready_timeout | default(600) | int)
      | combine({'id': fleet_plan_node.backup_id, 'config_src': influxdb_to_enterprise_staged_config, 'binary': influxdb_to_enterprise_binary}) }}"
    fleet_staged_detail: "{{ __influxdb_to_enterprise_staged.results | map(attribute='path') | map('basename') | join(', ') }}"
