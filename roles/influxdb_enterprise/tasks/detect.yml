---
- name: Look at the package, the service and the processes of both kinds of node
  dbfleet.upgrade.node_info:
    package: "{{ influxdb_enterprise_kinds.meta.package }}"
    program: "{{ influxdb_enterprise_kinds.meta.program }}"
    service: "{{ influxdb_enterprise_kinds.meta.service }}"
    others: ["{{ influxdb_enterprise_kinds.data }}"]
    environment_prefix: INFLUXDB_
    files: "{{ influxdb_enterprise_packaged_configs + [influxdb_enterprise_out_file] }}"
    state_dir: "{{ fleet_state_dir }}"
    wait: "{{ fleet_swap_timeout }}"
  register: __influxdb_enterprise_seen

- name: See which kind it is
  ansible.builtin.set_fact:
    influxdb_enterprise_look: "{{ __influxdb_enterprise_seen | dbfleet.upgrade.influxdb_enterprise('kind_of') }}"

- name: Read the configuration, where the service names another one
  ansible.builtin.slurp:
    src: "{{ influxdb_enterprise_served_config }}"
  register: __influxdb_enterprise_config
  no_log: true
  when: __influxdb_enterprise_seen.files[influxdb_enterprise_served_config].content is not defined

- name: Note what is known of the node, for the others of its cluster too
  ansible.builtin.set_fact:
    influxdb_enterprise_node: "{{ influxdb_enterprise_look | dbfleet.upgrade.influxdb_enterprise('configured',
      __influxdb_enterprise_seen.files[influxdb_enterprise_served_config] if __influxdb_enterprise_config is skipped else __influxdb_enterprise_config,
      influxdb_enterprise_served_config, influxdb_enterprise_address, __influxdb_enterprise_seen.files[influxdb_enterprise_out_file]) }}"
    influxdb_enterprise_offer: "{{ fleet_packages.new }}"

- name: Ask the cluster
  ansible.builtin.import_tasks: ask.yml

- name: Note what was detected
  ansible.builtin.set_fact:
    influxdb_enterprise_node: "{{ __influxdb_enterprise_node }}"
    # Until the checks find something.
    influxdb_unproved: {}
    influxdb_uses_snapshot: false
    fleet_unprotected_conffiles: "{{ __influxdb_enterprise_seen.node.unprotected_conffiles }}"
    fleet_kept: "{{ __influxdb_enterprise_node | dbfleet.upgrade.influxdb_enterprise('kept') }}"
    fleet_node: "{{ __influxdb_enterprise_node | dbfleet.upgrade.influxdb_enterprise('summary', influxdb_enterprise_offer, fleet_cluster, fleet_rank | int,
      hostvars['localhost'].fleet_run.direction) }}"
  vars:
    __influxdb_enterprise_node: "{{ influxdb_enterprise_node | dbfleet.upgrade.influxdb_enterprise('in_cluster', __influxdb_enterprise_cluster,
      [inventory_hostname, influxdb_enterprise_address]) }}"
