---
# A single CouchDB node already serves.
- name: Wait until the node has rejoined the cluster
  dbfleet.upgrade.fleet_step: {step: cloudant_db.await_cluster}

- name: Compare the data with the baseline
  dbfleet.upgrade.fleet_step: {step: cloudant_db.compare_node}

- name: Wait until the node has caught up
  dbfleet.upgrade.fleet_step: {step: cloudant_db.catch_up}

- name: Poll the shards of versions before 3.0
  ansible.builtin.include_tasks: poll_shards.yml
  when: cloudant_db_polls

- name: Apply the _security changes that the node missed
  dbfleet.upgrade.fleet_step: {step: cloudant_db.apply_missed_security}

# The step calls cloudant_maintenance itself: nolb for the comparison, and maintenance mode again if that fails.
# As separate tasks, they would let a rejected node answer clients until its batch continues.
- name: Compare the service, and wait for the last missed writes
  dbfleet.upgrade.fleet_step: {step: cloudant_db.compare_service}

- name: Poll for those writes on versions before 3.0
  ansible.builtin.include_tasks: poll_shards.yml
  when: cloudant_db_polls

- name: Disable maintenance mode
  dbfleet.upgrade.fleet_step: {step: cloudant_db.disable_maintenance}
  when: cloudant_db_flavour == 'couchdb' and cloudant_db_node.nodes | length > 1

- name: Disable maintenance mode with CAST
  dbfleet.upgrade.cloudant_maintenance:
    state: disabled
    via: cast
    port: "{{ cloudant_db_endpoint.port }}"
    node: "{{ cloudant_db_node.name or omit }}"
    ssl: "{{ cloudant_db_ssl }}"
    validate_certs: "{{ cloudant_db_validate_certs }}"
    ca_path: "{{ cloudant_db_ca_path or omit }}"
    timeout: "{{ cloudant_db_timeout }}"
    wait: "{{ cloudant_db_maintenance_wait }}"
  when: cloudant_db_flavour == 'cloudant'

- name: Wait until the load balancers show the node as up
  dbfleet.upgrade.fleet_step: {step: cloudant_db.await_rotation}
  when: cloudant_db_flavour == 'cloudant'

- name: Verify the cluster
  dbfleet.upgrade.fleet_step: {step: cloudant_db.verify_cluster}

- name: Clear the maintenance state
  dbfleet.upgrade.fleet_step: {step: cloudant_db.clear_records}
