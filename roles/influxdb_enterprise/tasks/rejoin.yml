---
- name: Wait until the cluster reports the node's version
  dbfleet.upgrade.fleet_step: {step: influxdb_enterprise.wait_for_version}

- name: Wait for hinted handoff to this node
  dbfleet.upgrade.fleet_step: {step: influxdb_enterprise.wait_for_handoff}
  when: influxdb_enterprise_node.kind == 'data'

- name: Compare the service of a drained node, and return it to the load balancers
  dbfleet.upgrade.fleet_step: {step: influxdb_enterprise.return_to_balancers}
  when: influxdb_enterprise_node.out | length > 0
