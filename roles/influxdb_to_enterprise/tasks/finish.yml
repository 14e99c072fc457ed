---
- name: Refuse to run outside a playbook of the collection
  dbfleet.upgrade.fleet_step: {step: fleet.check_usage}

- name: Create the continuous queries, compare the service, and complete the join
  dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.finish_join}
  when: influxdb_to_enterprise_joins

- name: Wait for the operator to switch the clients
  dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.await_switch}
  when: not (influxdb_to_enterprise_joins or influxdb_to_enterprise_finish | bool or influxdb_to_enterprise_move.stopped)

- name: Retire the server
  when: not influxdb_to_enterprise_joins and (influxdb_to_enterprise_finish | bool or influxdb_to_enterprise_move.stopped)
  block:
    - name: Require a complete comparison, and that no client writes to the server
      dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.require_idle}
      when: not influxdb_to_enterprise_move.stopped

    - name: Stop the server and verify its final content
      block:
        - name: Record that the server is being stopped
          dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.record_stop}

        - name: Stop the server
          dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.stop_server}

        - name: Read the final metadata of the stopped server
          dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.require_same_metadata}

        - name: Copy the last writes from the server's files
          dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.transfer}

        - name: Compare the final content
          dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.compare}

        - name: Apply the write limits of the retention policies
          dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.apply_write_limits}
      rescue:
        - name: Start the server again, and report the failed verification
          dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.restart_server}

    - name: Disable the server, and record that the migration is complete
      dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.retire_server}
