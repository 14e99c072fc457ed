---
- name: Read the server's configuration
  ansible.builtin.slurp:
    src: "{{ influxdb_node.config_path }}"
  register: __influxdb_to_enterprise_file
  no_log: true

- name: Read the configuration of a data node of the cluster
  delegate_to: "{{ influxdb_to_enterprise_move.data_hosts | first | default(inventory_hostname) }}"
  ignore_unreachable: true
  when: influxdb_to_enterprise_move.data_hosts | length > 0
  block:
    - name: Inspect the data node's service
      dbfleet.upgrade.node_info:
        package: influxdb-data
        program: influxd
        service: "{{ hostvars[influxdb_to_enterprise_move.data_hosts[0]].influxdb_enterprise_service | default('influxdb', true) }}"
        environment_prefix: INFLUXDB_
      register: __influxdb_to_enterprise_member
      failed_when: false

    - name: Read the data node's configuration
      ansible.builtin.slurp:
        src: "{{ __influxdb_to_enterprise_member.node | dbfleet.upgrade.influxdb('config_path') }}"
      register: __influxdb_to_enterprise_member_file
      failed_when: false
      no_log: true
      when: __influxdb_to_enterprise_member.node is defined

- name: Derive the data node's settings, and check them and the package
  ansible.builtin.set_fact:
    influxdb_to_enterprise_derived: "{{ __influxdb_to_enterprise_derived }}"
    fleet_findings: "{{ fleet_findings
      + influxdb_node | dbfleet.upgrade.influxdb_to_enterprise('input_findings', fleet_packages.new, __influxdb_to_enterprise_derived) }}"
  vars:
    __influxdb_to_enterprise_derived: "{{ __influxdb_to_enterprise_file
      | dbfleet.upgrade.influxdb_to_enterprise('config_facts', influxdb_node, influxdb_to_enterprise_config_options, __influxdb_to_enterprise_peer) }}"
    __influxdb_to_enterprise_peer:
      host: "{{ influxdb_to_enterprise_move.data_hosts | first | default('outside the inventory') }}"
      environment: "{{ __influxdb_to_enterprise_member.node.environment | default({}) }}"
      file: "{{ __influxdb_to_enterprise_member_file }}"

- name: Check the host and the cluster
  ansible.builtin.include_tasks: join_checks.yml
  when: "'error' not in fleet_findings | map(attribute='severity')"
