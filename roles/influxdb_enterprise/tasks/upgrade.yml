---
- name: Change the version while the node is drained
  block:
    - name: Drain a data node in its load balancers
      dbfleet.upgrade.fleet_step: {step: influxdb_enterprise.drain}

    - name: Change the version
      dbfleet.upgrade.fleet_step: {step: influxdb_enterprise.swap}
  rescue:
    - name: Return an unchanged node to the load balancers, and fail
      dbfleet.upgrade.fleet_step: {step: influxdb_enterprise.undrain_unchanged}

- name: Require that the new version is running
  dbfleet.upgrade.fleet_step: {step: influxdb_enterprise.require_new_version}

- name: Wait for the node to rejoin the cluster
  ansible.builtin.import_tasks: rejoin.yml

- name: Record the downtime
  dbfleet.upgrade.fleet_step: {step: influxdb_enterprise.record_downtime}
