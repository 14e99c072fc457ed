---
- name: Inspect the package, service and processes
  dbfleet.upgrade.node_info:
    package: "{{ influxdb_legacy_package }}"
    program: "{{ influxdb_legacy_program | basename }}"
    service: "{{ influxdb_legacy_service }}"
    files: ["{{ influxdb_legacy_config_path }}", "{{ influxdb_legacy_note }}"]
    state_dir: "{{ fleet_state_dir }}"
    wait: "{{ fleet_swap_timeout }}"
  register: __influxdb_legacy_host_info

- name: Parse the configuration
  ansible.builtin.set_fact:
    influxdb_legacy_stopped: 0
    influxdb_legacy_fingerprint: {}
    influxdb_legacy_node: "{{ __influxdb_legacy_host_info.node | dbfleet.upgrade.influxdb_legacy('looked_at',
      __influxdb_legacy_host_info.files[influxdb_legacy_config_path], influxdb_legacy_config_path, __influxdb_legacy_host_info.files[influxdb_legacy_note],
      __influxdb_legacy_hosts) }}"
  vars:
    # Only hosts of this run count, so that preflight refuses a cluster that --limit splits.
    __influxdb_legacy_hosts: "{{ inventory_hostname | dbfleet.upgrade.influxdb_legacy('cluster_of', hostvars, ansible_play_hosts_all) }}"

- name: Query the server
  ansible.builtin.include_tasks: query_server.yml
  when: influxdb_legacy_node.settings is not none

- name: Record the node facts
  ansible.builtin.set_fact:
    fleet_unprotected_conffiles: "{{ __influxdb_legacy_host_info.node.unprotected_conffiles }}"
    fleet_kept: "{{ influxdb_legacy_node | dbfleet.upgrade.influxdb_legacy('kept') }}"
    fleet_node: "{{ influxdb_legacy_node | dbfleet.upgrade.influxdb_legacy('summary', fleet_packages.new, fleet_cluster, fleet_rank | int,
      influxdb_legacy_backup) }}"
