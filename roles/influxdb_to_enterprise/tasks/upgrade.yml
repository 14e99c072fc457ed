---
- name: Require that writes have stopped, and record the server's service
  dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.begin_join}

- name: Replace the server with an empty data node
  dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.become_data_node}

- name: Locate the server's directories
  dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.locate_directories}

# A rebalance cannot see this host's lock until it is a member.
- name: Require that no other run has locked the cluster meanwhile
  dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.require_idle_peer}
  delegate_to: "{{ item.name }}"
  loop: "{{ fleet_checked_peers }}"
  loop_control:
    label: "{{ item.name }}"
  ignore_unreachable: true

- name: Add the data node to the cluster
  dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.add_data_node}

- name: Select the final metadata and all data nodes
  dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.select_data_nodes}
