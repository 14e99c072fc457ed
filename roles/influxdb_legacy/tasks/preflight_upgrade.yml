---
- name: Check free disk space and mount points
  ansible.builtin.command:
    argv: "{{ ['df', '-Pk', influxdb_legacy_node.settings.storage_dir] + (influxdb_legacy_node | dbfleet.upgrade.influxdb_legacy('kept_paths',
      'influxdb_legacy', 'copy')) }}"
  register: __influxdb_legacy_df
  changed_when: false
  failed_when: false
  check_mode: false
  when: influxdb_legacy_node.settings is not none

- name: Read the verification records
  ansible.builtin.include_tasks: records.yml

- name: Check that a rollback package is available
  dbfleet.upgrade.node_package:
    name: "{{ influxdb_legacy_package }}"
    version: "{{ influxdb_legacy_node.version }}"
    dest: "{{ fleet_state_dir }}/stage"
    sources: [cache, installed]
  check_mode: true
  register: __influxdb_legacy_back
  changed_when: false
  failed_when: false
  when:
    - not fleet_rollback_package
    - influxdb_legacy_node.resume is none
    - influxdb_legacy_node.version != fleet_target_version

- name: Look for what would fail the migration
  when: influxdb_legacy_node.server is not none and influxdb_legacy_node.resume is none and influxdb_legacy_node.version is match('0[.]7')
  block:
    - name: Inspect the series of 0.7
      dbfleet.upgrade.influxdb_legacy_info:
        gather: [migration]
        data_dir: "{{ influxdb_legacy_node.settings.data_dir or omit }}"
      register: __influxdb_legacy_data
      failed_when: false
      module_defaults:
        group/dbfleet.upgrade.influxdb_legacy: "{{ influxdb_legacy_connection }}"

    - name: Read the server's limit of open files
      ansible.builtin.slurp:
        src: /proc/{{ influxdb_legacy_node.processes | map(attribute='pid') | first | default(0) }}/limits
      register: __influxdb_legacy_limits
      failed_when: false

- name: Record the findings
  ansible.builtin.set_fact:
    fleet_findings: "{{ influxdb_legacy_node | dbfleet.upgrade.influxdb_legacy('preflight', fleet_target_version, __influxdb_legacy_requested) }}"
  vars:
    __influxdb_legacy_requested:
      name: "{{ inventory_hostname }}"
      given: "{{ influxdb_legacy_shard_spaces | dbfleet.upgrade.fleet('as_dict') }}"
      pause: "{{ influxdb_legacy_pause }}"
      forks: "{{ ansible_forks | int }}"
      room: "{{ __influxdb_legacy_df }}"
      data: "{{ __influxdb_legacy_data }}"
      limits: "{{ __influxdb_legacy_limits.content | default('') | b64decode }}"
      now: "{{ now().timestamp() | int }}"
      proofs: "{{ __influxdb_legacy_records.results | dbfleet.upgrade.influxdb_legacy('valid_proofs', fleet_accept) }}"
      way_back: "{{ fleet_packages.old if fleet_rollback_package else __influxdb_legacy_back }}"

- name: Check that the new package can be installed
  ansible.builtin.include_role:
    name: dbfleet.upgrade.fleet
    tasks_from: installable
    rolespec_validate: false
  vars:
    fleet_offer: "{{ fleet_packages.new }}"
    fleet_directories: "{{ [influxdb_legacy_config_path | dirname, influxdb_legacy_node.settings.storage_dir | default('')] | select }}"
  when:
    - influxdb_legacy_node.resume is none
    - influxdb_legacy_node.version != fleet_target_version
