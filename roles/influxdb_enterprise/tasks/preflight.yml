---
# Recovery must not depend on the health of other nodes.
- name: Check the node and its cluster
  when: __influxdb_enterprise_direction != 'recover'
  block:
    - name: Query the hinted handoff queues
      ansible.builtin.include_tasks: query_handoff.yml

    - name: Record the findings
      ansible.builtin.set_fact:
        fleet_findings: "{{ influxdb_enterprise_node | dbfleet.upgrade.influxdb_enterprise('preflight', fleet_target_version,
          __influxdb_enterprise_cluster, __influxdb_enterprise_handoff, influxdb_enterprise_members, fleet_packages.new, __influxdb_enterprise_direction)
          + influxdb_enterprise_peer_findings
          + (influxdb_enterprise_node | dbfleet.upgrade.influxdb_enterprise('against_the_way_back')
          if __influxdb_enterprise_direction == 'rollback' else []) }}"

- name: Check the inventory entries of a host with both nodes
  ansible.builtin.set_fact:
    fleet_findings: "{{ fleet_findings + (influxdb_enterprise_node | dbfleet.upgrade.influxdb_enterprise('instance_findings',
      influxdb_enterprise_inventory, hostvars, fleet_target_version, __influxdb_enterprise_direction, fleet_instance)) }}"
  when: influxdb_enterprise_node.combined
  vars:
    # Hides the inventory's value, but not an extra variable.
    fleet_instance: ""

- name: Check the indexes of a data node
  ansible.builtin.include_tasks: indexes.yml
  when: influxdb_enterprise_node.kind == 'data'

- name: Check that the node can be drained
  when:
    - influxdb_enterprise_node_balancers | length > 0
    - __influxdb_enterprise_direction != 'recover'
    - __influxdb_enterprise_direction == 'rollback'
      or fleet_node.revision is defined or not influxdb_enterprise_node | dbfleet.upgrade.influxdb_enterprise('runs', fleet_target_version)
  block:
    - name: Query the load balancers
      ansible.builtin.include_tasks: balancers.yml

    - name: Record the load balancer findings
      ansible.builtin.set_fact:
        fleet_findings: "{{ fleet_findings + (__influxdb_enterprise_balancers.results | dbfleet.upgrade.influxdb_enterprise('of_balancers',
          influxdb_enterprise_nodes[1:])) }}"

- name: Check an unverified earlier change
  ansible.builtin.include_tasks: check_unverified.yml
  when:
    - influxdb_enterprise_node.kind == 'data'
    - __influxdb_enterprise_direction == 'upgrade'
    - influxdb_enterprise_nodes | dbfleet.upgrade.influxdb_enterprise('started_uniform')
    - __influxdb_enterprise_cluster | dbfleet.upgrade.influxdb_enterprise('is_uniform')
    - "'error' not in fleet_findings | map(attribute='severity')"
    - influxdb_enterprise_node | dbfleet.upgrade.influxdb_enterprise('unproved') | length > 0

- name: Check for the upgrade
  when:
    - __influxdb_enterprise_direction == 'upgrade'
    - influxdb_enterprise_node.resume is none
    - fleet_node.revision is defined or not influxdb_enterprise_node | dbfleet.upgrade.influxdb_enterprise('runs', fleet_target_version)
  block:
    - name: Check that a rollback package is available
      dbfleet.upgrade.node_package:
        name: "{{ influxdb_enterprise_node.package.name }}"
        binary: "{{ fleet_node.binary | default(omit, true) }}"
        version: "{{ influxdb_enterprise_node.version }}"
        dest: "{{ fleet_state_dir }}/stage"
        sources: [cache, installed]
      check_mode: true
      register: __influxdb_enterprise_rollback_source
      changed_when: false
      failed_when: false
      when: not fleet_rollback_package

    - name: Read the modes of the TLS certificates and keys
      ansible.builtin.stat:
        path: "{{ item }}"
        follow: true
        get_checksum: false
      loop: "{{ influxdb_enterprise_node.settings.tls_limits | list }}"
      register: __influxdb_enterprise_key

    - name: Check that the cluster can be backed up
      ansible.builtin.include_tasks: backup_cluster.yml
      when: influxdb_enterprise_backs_up
      vars:
        influxdb_enterprise_data_dir: "{{ fleet_state_dir }}/backup/data"

    - name: Record the rollback package, private key and backup findings
      ansible.builtin.set_fact:
        fleet_findings: "{{ fleet_findings + (__influxdb_enterprise_former | dbfleet.upgrade.influxdb_enterprise('of_way_back'))
          + (influxdb_enterprise_node | dbfleet.upgrade.influxdb_enterprise('of_key', fleet_target_version, __influxdb_enterprise_key))
          + (__influxdb_enterprise_data | dbfleet.upgrade.influxdb_enterprise('of_backup') if influxdb_enterprise_backs_up else []) }}"
      vars:
        __influxdb_enterprise_former: "{{ fleet_packages.old if fleet_rollback_package else __influxdb_enterprise_rollback_source }}"

    - name: Check that the new version can be installed
      ansible.builtin.include_role:
        name: dbfleet.upgrade.fleet
        tasks_from: installable
        rolespec_validate: false
      vars:
        fleet_offer: "{{ fleet_packages.new }}"
        fleet_directories: "{{ influxdb_enterprise_node.directories }}"
        fleet_service_name: "{{ influxdb_enterprise_node.service.name }}"
        fleet_keeps_unit: "{{ influxdb_enterprise_node.keeps_unit }}"

    - name: Check the data of a data node
      ansible.builtin.include_tasks: data_node_step.yml
      vars:
        influxdb_enterprise_step: check_data
        influxdb_enterprise_step_host: "{{ inventory_hostname }}"
      when:
        - influxdb_enterprise_node.kind == 'data'
        - "'error' not in fleet_findings | map(attribute='severity')"
