---
# Runs the task file influxdb_enterprise_change while the node is drained. wait_for_rejoin.yml ends the drain.
- name: Change the version while the node is drained
  block:
    - name: Drain the node
      ansible.builtin.include_tasks: drain.yml
      when: influxdb_enterprise_drains

    - name: Change the version
      ansible.builtin.include_tasks: "{{ influxdb_enterprise_change }}.yml"

  rescue:
    - name: Return an unchanged node to the load balancers
      ansible.builtin.include_tasks: undrain.yml
      when:
        - influxdb_enterprise_drains
        - influxdb_enterprise_node.resume is none
        - (__influxdb_enterprise_swap | default({})).outcome is not defined

    - name: Report the failure
      ansible.builtin.fail:
        msg: "{{ ansible_failed_result | dbfleet.upgrade.fleet('reason') }}"
