---
- name: Locate the rollback package, and record the data and the service
  dbfleet.upgrade.fleet_step: {step: influxdb_enterprise.prepare_rollback}

# The old version cannot read what the new one writes, so the two must not run at the same time.
- name: Stop a cluster whose nodes roll back together
  when: influxdb_enterprise_stops_cluster
  block:
    - name: Stop the service
      dbfleet.upgrade.fleet_step: {step: influxdb_enterprise.stop}

    - name: Require that every node is stopped
      dbfleet.upgrade.fleet_step: {step: influxdb_enterprise.require_all_stopped}
  rescue:
    - name: Restart the new version, and fail
      dbfleet.upgrade.fleet_step: {step: influxdb_enterprise.restart_new_version}

- name: Roll back while the node is drained
  block:
    - name: Drain a data node in its load balancers
      dbfleet.upgrade.fleet_step: {step: influxdb_enterprise.drain}

    - name: Restore the old version
      dbfleet.upgrade.fleet_step: {step: influxdb_enterprise.restore}
      when: not influxdb_enterprise_awaits_metadata

    # All data nodes list their shards before one of them starts, and creates shards with the same ids.
    - name: Wait until the meta nodes have a leader
      dbfleet.upgrade.fleet_step: {step: influxdb_enterprise.find_unknown_shards}
      when: influxdb_enterprise_awaits_metadata

    - name: Restore the old version of a data node on the restored metadata
      dbfleet.upgrade.fleet_step: {step: influxdb_enterprise.restore}
      when: influxdb_enterprise_awaits_metadata
  rescue:
    - name: Return an unchanged node to the load balancers, and fail
      dbfleet.upgrade.fleet_step: {step: influxdb_enterprise.undrain_unchanged}

- name: Wait for the node to rejoin the cluster
  ansible.builtin.import_tasks: rejoin.yml

- name: Compare a meta node's member list, or select the data nodes to verify
  dbfleet.upgrade.fleet_step: {step: influxdb_enterprise.select_data_nodes}

- name: Verify every data node after the last one has changed
  ansible.builtin.include_tasks: compare.yml
  loop: "{{ influxdb_enterprise_changes_to_verify }}"
  loop_control:
    loop_var: influxdb_enterprise_change

- name: Compare the replicas and the service
  dbfleet.upgrade.fleet_step: {step: influxdb_enterprise.compare_replicas_and_service}
