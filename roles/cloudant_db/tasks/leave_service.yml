---
- name: Write the maintenance record
  dbfleet.upgrade.fleet_step: {step: cloudant_db.write_record}

- name: Prepare the node and enable maintenance mode
  block:
    - name: Record the service and the views, and configure the restart
      dbfleet.upgrade.fleet_step: {step: cloudant_db.prepare_restart}

    - name: Disable the package's debconf setup
      dbfleet.upgrade.fleet_step: {step: cloudant_db.disable_debconf}
      diff: false

    # In maintenance mode, a single CouchDB node would answer right passwords with 401.
    - name: Take a node that serves out of rotation
      when:
        - cloudant_db_flavour == 'cloudant' or cloudant_db_node.nodes | length > 1
        - cloudant_db_response.up.status | default('') in ['ok', 'nolb']
      block:
        - name: Enable maintenance mode
          dbfleet.upgrade.fleet_step: {step: cloudant_db.enable_maintenance}
          when: cloudant_db_flavour == 'couchdb'

        # CAST knows which key each version reads. Peers cannot read the flag of 1.0.0.5.
        - name: Enable maintenance mode with CAST
          dbfleet.upgrade.cloudant_maintenance:
            state: enabled
            via: cast
            port: "{{ cloudant_db_endpoint.port }}"
            node: "{{ cloudant_db_node.name or omit }}"
            ssl: "{{ cloudant_db_ssl }}"
            validate_certs: "{{ cloudant_db_validate_certs }}"
            ca_path: "{{ cloudant_db_ca_path or omit }}"
            timeout: "{{ cloudant_db_timeout }}"
            wait: "{{ cloudant_db_maintenance_wait }}"
          when: cloudant_db_flavour == 'cloudant'

        - name: Wait until the load balancers send no requests to the node
          dbfleet.upgrade.fleet_step: {step: cloudant_db.await_drain}
          when: cloudant_db_flavour == 'cloudant'
      rescue:
        - name: Continue only if a failed version must be replaced
          dbfleet.upgrade.fleet_step: {step: cloudant_db.continue_undrained}

    - name: Add the unreplicated shards to the baseline
      dbfleet.upgrade.fleet_step: {step: cloudant_db.complete_baseline}
  rescue:
    - name: Clear the maintenance state if the node still serves, and report the failure
      dbfleet.upgrade.fleet_step: {step: cloudant_db.cancel_maintenance}
