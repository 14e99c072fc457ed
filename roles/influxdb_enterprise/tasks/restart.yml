---
- name: Restart the node while it is drained
  block:
    - name: Drain a data node in its load balancers
      dbfleet.upgrade.fleet_step: {step: influxdb_enterprise.drain}

    - name: Restart the server, with the hook while_stopped
      ansible.builtin.import_tasks: ../../fleet/tasks/restart_server.yml
  rescue:
    - name: Return an unchanged node to the load balancers, and fail
      dbfleet.upgrade.fleet_step: {step: influxdb_enterprise.undrain_unchanged}

- name: Wait for the node to rejoin the cluster
  ansible.builtin.import_tasks: rejoin.yml

- name: Record the downtime
  dbfleet.upgrade.fleet_step: {step: influxdb_enterprise.summarize_restart}
