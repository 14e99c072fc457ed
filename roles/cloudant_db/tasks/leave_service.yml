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
          dbfleet.upgrade.cloudant_maintenance:
            state: enabled
            host: "{{ cloudant_db_endpoint.host }}"
            observers: "{{ cloudant_db_node.nodes[1:] }}"
            balancers: "{{ (cloudant_db_balancers | from_yaml if cloudant_db_balancers is string else cloudant_db_balancers) or [] }}"
            server: "{{ [cloudant_db_server, inventory_hostname] | select }}"
            username: "{{ cloudant_db_admin_user or omit }}"
            password: "{{ cloudant_db_admin_password or omit }}"
            interval: 0.2
            <<: &node
              port: "{{ cloudant_db_endpoint.port }}"
              node: "{{ cloudant_db_node.name or omit }}"
              ssl: "{{ cloudant_db_ssl }}"
              validate_certs: "{{ cloudant_db_validate_certs }}"
              ca_path: "{{ cloudant_db_ca_path or omit }}"
              timeout: "{{ cloudant_db_timeout }}"
              wait: "{{ cloudant_db_maintenance_wait }}"
          no_log: true  # display_args_to_stdout would show the password
          when: cloudant_db_flavour == 'couchdb'
          delegate_to: "{{ cloudant_db_delegate }}"
          become: false
          vars:
            ansible_become: false

        # CAST knows which key each version reads. Peers cannot read the flag of 1.0.0.5.
        - name: Enable maintenance mode with CAST
          dbfleet.upgrade.cloudant_maintenance:
            state: enabled
            via: cast
            <<: *node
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
