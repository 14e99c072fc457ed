---
- name: Query the cluster for the node's version
  dbfleet.upgrade.fleet_step: {step: influxdb_enterprise.check_version}

- name: Wait for a node that is drained or not reported as healthy
  ansible.builtin.include_tasks: rejoin.yml
  when: not influxdb_enterprise_has_rejoined

- name: Verify a node that has changed
  when: fleet_plan_node.state == 'upgrade'
  block:
    - name: Compare a meta node's member list, or select the data nodes to verify
      dbfleet.upgrade.fleet_step: {step: influxdb_enterprise.select_data_nodes}

    - name: Verify every data node after the last one has changed
      ansible.builtin.include_tasks: compare.yml
      loop: "{{ influxdb_enterprise_changes_to_verify }}"
      loop_control:
        loop_var: influxdb_enterprise_change

    - name: Compare the replicas and the service
      dbfleet.upgrade.fleet_step: {step: influxdb_enterprise.compare_replicas_and_service}

- name: Require the same service, and record the verification
  dbfleet.upgrade.fleet_step: {step: influxdb_enterprise.finish_verification}
