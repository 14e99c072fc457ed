---
- name: Refuse to run outside a playbook of the collection
  dbfleet.upgrade.fleet_step: {step: fleet.check_usage}

- name: Create the users and databases, and raise the replication factor
  dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.import_metadata}
  when: influxdb_to_enterprise_joins

- name: Copy the data into the cluster
  dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.transfer}

- name: Replicate the shards of a server that joins
  when: influxdb_to_enterprise_joins
  block:
    - name: Read the free disk space
      ansible.builtin.include_tasks: peers.yml

    - name: Copy the shards that are below their replication factor
      dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.rebalance}

- name: Wait until all clients write to both sides
  dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.await_dual_writes}
  when: not influxdb_to_enterprise_joins

- name: Copy the writes from before dual writing began
  when: not influxdb_to_enterprise_joins and not fleet_waiting
  block:
    # Any earlier, they would aggregate incomplete data.
    - name: Create the continuous queries
      dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.create_queries}

    - name: Copy the rest
      dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.transfer}
