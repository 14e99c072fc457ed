---
- name: Inspect the meta and data services
  dbfleet.upgrade.node_info:
    package: "{{ influxdb_enterprise_kinds.meta.package }}"
    program: "{{ influxdb_enterprise_kinds.meta.program }}"
    service: "{{ influxdb_enterprise_kinds.meta.service }}"
    others: ["{{ influxdb_enterprise_kinds.data }}"]
    environment_prefix: INFLUXDB_
    files: "{{ influxdb_enterprise_packaged_configs + [influxdb_enterprise_out_file] }}"
    state_dir: "{{ fleet_state_dir }}"
    wait: "{{ fleet_swap_timeout }}"
  register: __influxdb_enterprise_node_info

- name: Select the meta or data node
  ansible.builtin.set_fact:
    influxdb_enterprise_inspection: "{{ __influxdb_enterprise_node_info
      | dbfleet.upgrade.influxdb_enterprise('kind_of', fleet_instance | default(''), fleet_state_dir) }}"

- name: Read a configuration outside the default path
  ansible.builtin.slurp:
    src: "{{ influxdb_enterprise_served_config }}"
  register: __influxdb_enterprise_config
  no_log: true
  when: __influxdb_enterprise_node_info.files[influxdb_enterprise_served_config].content is not defined

- name: Record the node's settings
  ansible.builtin.set_fact:
    influxdb_enterprise_node: "{{ influxdb_enterprise_inspection | dbfleet.upgrade.influxdb_enterprise('configured',
      __influxdb_enterprise_node_info.files[influxdb_enterprise_served_config] if __influxdb_enterprise_config is skipped else __influxdb_enterprise_config,
      influxdb_enterprise_served_config, influxdb_enterprise_address, __influxdb_enterprise_node_info.files[influxdb_enterprise_out_file])
      | dbfleet.upgrade.influxdb_enterprise('in_cluster', {}, [inventory_hostname, influxdb_enterprise_address]) }}"
    influxdb_enterprise_peers: []

- name: Find the members outside this run
  ansible.builtin.include_tasks: find_peers.yml
  when: influxdb_enterprise_candidates | length > 0

- name: Query the cluster
  ansible.builtin.import_tasks: query_cluster.yml

- name: Record the node and its membership
  ansible.builtin.set_fact:
    influxdb_enterprise_node: "{{ __influxdb_enterprise_node }}"
    # Preflight may change these.
    influxdb_unproved: {}
    influxdb_uses_snapshot: false
    fleet_unprotected_conffiles: "{{ __influxdb_enterprise_node_info.node.unprotected_conffiles }}"
    fleet_kept: "{{ __influxdb_enterprise_node | dbfleet.upgrade.influxdb_enterprise('kept') }}"
    fleet_node: "{{ __influxdb_enterprise_node | dbfleet.upgrade.influxdb_enterprise('summary', fleet_packages.new, fleet_cluster, fleet_rank | int,
      __influxdb_enterprise_direction) }}"
  vars:
    __influxdb_enterprise_node: "{{ influxdb_enterprise_node | dbfleet.upgrade.influxdb_enterprise('in_cluster', __influxdb_enterprise_cluster,
      [inventory_hostname, influxdb_enterprise_address]) }}"
