---
- name: Prepare the server's configuration, and record the data node's service
  dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.prepare_rollback}

- name: Leave the cluster
  when: influxdb_to_enterprise_join.phase | default('') in ['started', 'joined', 'leaving']
  block:
    - name: Require a response from the meta nodes
      dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.require_quorum}

    - name: Remove the data node, or keep it in service
      block:
        - name: Require that the other nodes have every value
          dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.compare_replicas}

        # The step calls influxdb_cluster_member itself, because the hold on the service could expire between two tasks.
        - name: Stop the data node and remove it from the cluster
          dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.remove_data_node}
      rescue:
        - name: Keep the data node in service, and report the refused removal
          dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.keep_data_node}

- name: Restore and verify the OSS server
  when: not fleet_untouched
  block:
    - name: Restore the OSS package, configuration and directories
      dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.restore_server}

    - name: Compare the restored files with what the server returns
      dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.verify_restored_data}

    - name: Compare the server's service with the baseline, and complete the rollback
      dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.verify_restored_service}
