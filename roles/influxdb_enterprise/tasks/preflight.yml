---
- name: Check the inventory entries of a host with both nodes
  dbfleet.upgrade.fleet_step: {step: influxdb_enterprise.check_instances}
  when: influxdb_enterprise_node.combined | default(false)
  vars:
    # Hides the inventory's value, but not an extra variable. The other checks may need it, in a path or a package name.
    fleet_instance: ""

- name: Check the cluster, load balancers, packages and data
  dbfleet.upgrade.fleet_step: {step: influxdb_enterprise.preflight}
