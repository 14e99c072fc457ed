---
- name: Check the migration or its rollback
  dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.preflight}

# These are separate tasks because they read secrets, or need root on other hosts.
- name: Check whether the server can become a data node
  when: influxdb_to_enterprise_checks_join
  block:
    - name: Read the server's configuration
      ansible.builtin.slurp:
        src: "{{ influxdb_node.config_path }}"
      register: __influxdb_to_enterprise_config
      no_log: true

    - name: Read the configuration of a data node of the cluster
      dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.read_member_config}
      delegate_to: "{{ influxdb_to_enterprise_move.data_hosts | first | default(inventory_hostname) }}"
      register: __influxdb_to_enterprise_member
      no_log: true
      ignore_unreachable: true
      when: influxdb_to_enterprise_move.data_hosts | length > 0

    # An error here ends the block.
    - name: Derive the data node's settings, and check them and the package
      dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.derive_data_node}

    - name: Inspect the cluster nodes
      ansible.builtin.include_tasks: peers.yml

    - name: Check the host and the cluster
      dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.check_join}
