---
- name: Read the server's configuration
  ansible.builtin.slurp:
    src: "{{ influxdb_node.config_path }}"
  register: __influxdb_to_enterprise_file
  no_log: true

- name: Derive the data node's settings, and check them and the package
  ansible.builtin.set_fact:
    influxdb_to_enterprise_derived: "{{ __influxdb_to_enterprise_derived }}"
    fleet_findings: "{{ fleet_findings
      + influxdb_node | dbfleet.upgrade.influxdb_to_enterprise('input_findings', fleet_packages.new, __influxdb_to_enterprise_derived) }}"
  vars:
    __influxdb_to_enterprise_derived: "{{ __influxdb_to_enterprise_file
      | dbfleet.upgrade.influxdb_to_enterprise('config_facts', influxdb_node, influxdb_to_enterprise_config_options) }}"

- name: Check the host and the cluster
  ansible.builtin.include_tasks: join_checks.yml
  when: "'error' not in fleet_findings | map(attribute='severity')"
