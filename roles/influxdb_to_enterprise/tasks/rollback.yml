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

        - name: Stop the data node
          dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.stop_data_node}

        - name: Remove the data node while nothing can start it
          block:
            - name: Remove the data node from the cluster
              dbfleet.upgrade.influxdb_cluster_member:
                kind: data
                address: "{{ influxdb_to_enterprise_data_node.address }}"
                state: absent
                force: true
                accept: [verification-partial]  # the stopped node cannot be read; its replicas were compared above
                meta_nodes: "{{ influxdb_to_enterprise_endpoints.meta_nodes }}"
                ssl: "{{ influxdb_to_enterprise_ssl }}"
                validate_certs: "{{ influxdb_to_enterprise_target.validate_certs }}"
                ca_path: "{{ influxdb_to_enterprise_target.ca_path or omit }}"
                username: "{{ influxdb_to_enterprise_target.username or omit }}"
                password: "{{ omit if __influxdb_to_enterprise_secret else __influxdb_to_enterprise_password or omit }}"
                shared_secret: "{{ __influxdb_to_enterprise_secret or omit }}"
                timeout: "{{ influxdb_to_enterprise_target.timeout }}"
                data_nodes: "{{ influxdb_to_enterprise_endpoints.data_nodes }}"
                data_password: "{{ __influxdb_to_enterprise_password or omit }}"
                method: "{{ influxdb_to_enterprise_target.method }}"
              no_log: true  # display_args_to_stdout would show the password
              delegate_to: "{{ influxdb_to_enterprise_target.delegate }}"
              become: false
              vars:
                ansible_become: false
          always:
            - name: Allow the service to start again
              dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.release_data_node}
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
