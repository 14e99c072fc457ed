---
- name: Resolve the node's address
  dbfleet.upgrade.fleet_step: {step: cloudant_db.resolve_address}

- name: Check whether the node may be in maintenance mode
  dbfleet.upgrade.fleet_step: {step: cloudant_db.find_stranded}

- name: Return the node to service
  when: cloudant_db_stranded | length > 0
  block:
    - name: Require consent to skip the comparison, and wait until the node has caught up
      dbfleet.upgrade.fleet_step: {step: cloudant_db.await_sync}

    - name: Disable maintenance mode, through a peer if there is one
      dbfleet.upgrade.cloudant_maintenance:
        state: disabled
        host: "{{ (cloudant_db_node.nodes | last).host }}"
        port: "{{ (cloudant_db_node.nodes | last).port }}"
        node: "{{ cloudant_db_stranded }}"
        up: "{{ cloudant_db_node.nodes[0] }}"
        ssl: "{{ cloudant_db_ssl }}"
        validate_certs: "{{ cloudant_db_validate_certs }}"
        ca_path: "{{ cloudant_db_ca_path or omit }}"
        username: "{{ cloudant_db_admin_user or omit }}"
        password: "{{ cloudant_db_admin_password or omit }}"
        timeout: "{{ cloudant_db_timeout }}"
        wait: "{{ cloudant_db_maintenance_wait }}"
      no_log: true  # display_args_to_stdout would show the password
      delegate_to: "{{ cloudant_db_delegate }}"
      become: false
      vars:
        ansible_become: false

    - name: Report the recovery
      dbfleet.upgrade.fleet_step: {step: cloudant_db.report_recovery}
  rescue:
    - name: Report the failed recovery
      dbfleet.upgrade.fleet_step: {step: cloudant_db.report_failed_recovery}
