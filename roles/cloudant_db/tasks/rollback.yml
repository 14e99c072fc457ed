---
# Also used by recover, which finishes a change of Cloudant Local instead of undoing it.
- name: Roll back the node
  vars:
    cloudant_db_wanted: "{{ fleet_serving }}"
    cloudant_db_upgrading: false
  block:
    - name: Load the state from before the upgrade
      ansible.builtin.include_tasks: load_state.yml

    - name: Query the node
      ansible.builtin.import_tasks: query_node.yml

    - name: Check whether there is anything to undo or to compare
      ansible.builtin.set_fact:
        fleet_untouched: "{{ not (cloudant_db_is_changed or cloudant_db_unverified
          or __cloudant_db_server | dbfleet.upgrade.cloudant_db('not_serving', fleet_serving)) }}"

    - name: Undo the change in maintenance mode
      ansible.builtin.include_tasks: "{{ __cloudant_db_step }}.yml"
      loop: [enter_maintenance, "rollback_{{ cloudant_db_flavour }}", rejoin]
      loop_control:
        loop_var: __cloudant_db_step
      when: not fleet_untouched

    - name: Clear the maintenance state of an unchanged node
      ansible.builtin.include_tasks: clear_state.yml
      when: fleet_untouched

  rescue:
    - name: Keep the reason of the failure
      ansible.builtin.set_fact:
        cloudant_db_failure: "{{ ansible_failed_result | dbfleet.upgrade.fleet('reason') }}"
        cloudant_db_rolled_forward: "{{ ansible_failed_result.outcome | default('') == 'swapped' }}"

    - name: Return the node to service with the version that it had
      when: cloudant_db_rolled_forward
      block:
        - name: Verify the node and end its maintenance mode
          ansible.builtin.include_tasks: rejoin.yml
          vars:
            cloudant_db_wanted: "{{ fleet_plan_node.to }}"
      rescue:
        - name: Add the reason why it cannot return
          ansible.builtin.set_fact:
            cloudant_db_failure: "{{ cloudant_db_failure }} {{ ansible_failed_result | dbfleet.upgrade.fleet('reason') }}"

    - name: Clear the maintenance state if the node still serves
      ansible.builtin.include_tasks: clear_state.yml

    - name: Record whether the node is out of service
      ansible.builtin.set_fact:
        fleet_out_of_service: "{{ not cloudant_db_serves }}"

    - name: Report the failure and the node's state
      ansible.builtin.fail:
        msg: "{{ cloudant_db_failure }} {{ '' if cloudant_db_serves else cloudant_db_standing[__cloudant_db_left] }}"
      vars:
        __cloudant_db_left: "{{ cloudant_db_flavour if cloudant_db_flavour == 'cloudant' or __cloudant_db_server.up is defined else 'down' }}"

  always:
    - name: Restore the debconf answer
      ansible.builtin.import_tasks: restore_debconf.yml
