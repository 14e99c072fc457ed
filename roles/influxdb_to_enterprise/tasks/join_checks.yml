---
- name: Inspect the cluster nodes
  ansible.builtin.import_tasks: join_peers.yml

- name: Check the dependencies of the data node package
  dbfleet.upgrade.node_install_info:
    name: "{{ fleet_packages.new.name }}"
    version: "{{ fleet_packages.new.package_version }}"
    arch: "{{ fleet_packages.new.arch }}"
    relations: "{{ fleet_packages.new.relations }}"
    files: "{{ fleet_packages.new.files }}"
    binary: "{{ influxdb_to_enterprise_binary or omit }}"
    replaced: ["{{ influxdb_node.config_path }}"]
    directories: "{{ influxdb_node.directories }}"
  register: __influxdb_to_enterprise_installation
  failed_when: false

- name: Check the directories, the packages, the disk space and the names of the cluster nodes
  dbfleet.upgrade.influxdb_join_info:
    state_dir: "{{ fleet_state_dir }}"
    check: "{{ influxdb_to_enterprise_node.directories | combine(__influxdb_to_enterprise_check) }}"
  register: __influxdb_to_enterprise_host
  vars:
    __influxdb_to_enterprise_check:
      files: "{{ influxdb_to_enterprise_node.files }}"
      binary: "{{ influxdb_to_enterprise_binary }}"
      packages: "{{ [] if fleet_node.binary else influxdb_to_enterprise_replaced | map(attribute='name') | list }}"
      names: "{{ (__influxdb_to_enterprise_cluster.members + [influxdb_to_enterprise_node]) | map(attribute='address')
        | map('regex_replace', ':[0-9]+$', '') | map('trim', '[]') | unique | list }}"
      addresses: "{{ influxdb_to_enterprise_peers.values() | map(attribute='addresses') | flatten | unique }}"

- name: Check that the OSS package is available for a rollback
  dbfleet.upgrade.node_package:
    name: "{{ influxdb_node.package.name }}"
    version: "{{ influxdb_node.version }}"
    dest: "{{ fleet_state_dir }}/stage"
    binary: "{{ fleet_node.binary or omit }}"
    sources: [cache, installed]
  check_mode: true
  changed_when: false
  failed_when: false
  register: __influxdb_to_enterprise_old_package
  when: fleet_packages.old.path is not defined

- name: Check whether the cluster requires authentication
  dbfleet.upgrade.influxdb_info:
    host: "{{ influxdb_to_enterprise_move.data_nodes[0].host }}"
    port: "{{ influxdb_to_enterprise_move.data_nodes[0].port }}"
    gather: [version]
  module_defaults:
    group/dbfleet.upgrade.influxdb: "{{ influxdb_to_enterprise_connection }}"
  register: __influxdb_to_enterprise_data_node
  delegate_to: "{{ influxdb_to_enterprise_delegate }}"
  become: false
  vars:
    ansible_become: false

- name: Check that the cluster accepts changes
  ansible.builtin.import_tasks: join_member.yml
  vars:
    influxdb_to_enterprise_dry_run: true
    influxdb_to_enterprise_member: {state: present, force: true}

- name: Check that writes have stopped
  ansible.builtin.import_tasks: server_writers.yml

- name: Record the findings of the join
  ansible.builtin.set_fact:
    influxdb_to_enterprise_watched: "{{ __influxdb_to_enterprise_server_writers }}"
    fleet_config:
      diff: "{{ influxdb_to_enterprise_node.diff }}"
    fleet_findings: "{{ fleet_findings
      + influxdb_to_enterprise_node.findings | rejectattr('id', 'in', fleet_findings | map(attribute='id') | list) | list
      + __influxdb_to_enterprise_host.checks | dbfleet.upgrade.influxdb_to_enterprise('host_findings',
        influxdb_to_enterprise_node, influxdb_to_enterprise_others, influxdb_to_enterprise_peers)
      + __influxdb_to_enterprise_installation | dbfleet.upgrade.influxdb_to_enterprise('package_findings', fleet_packages.new,
        influxdb_node.package.name, fleet_packages.old if __influxdb_to_enterprise_old_package is skipped else __influxdb_to_enterprise_old_package)
      + __influxdb_to_enterprise_cluster | dbfleet.upgrade.influxdb_to_enterprise('cluster_findings',
        influxdb_to_enterprise_node, __influxdb_to_enterprise_data_node, __influxdb_to_enterprise_membership)
      + influxdb_to_enterprise_move | dbfleet.upgrade.influxdb_to_enterprise('data_findings', influxdb_node.server.metadata,
        influxdb_to_enterprise_replication, __influxdb_to_enterprise_server_writers | dbfleet.upgrade.influxdb_to_enterprise('writers')) }}"
