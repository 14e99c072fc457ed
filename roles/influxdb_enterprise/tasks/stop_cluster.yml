---
# The old version cannot read what the new one writes, so the two must not run at the same time.
- name: Stop all nodes of the cluster
  block:
    - name: Stop the service
      ansible.builtin.service:
        name: "{{ influxdb_enterprise_node.service.name }}"
        state: stopped

    - name: Record that the node is stopped
      ansible.builtin.set_fact:
        fleet_steps: "{{ fleet_steps + ['stopped'] }}"

    - name: Require that every node is stopped
      ansible.builtin.include_role:
        name: dbfleet.upgrade.fleet
        tasks_from: together
        rolespec_validate: false
      vars:
        fleet_step: stopped
  rescue:
    - name: Restart the new version
      ansible.builtin.service:
        name: "{{ influxdb_enterprise_node.service.name }}"
        state: started

    - name: Report the failure
      ansible.builtin.fail:
        msg: "{{ ansible_failed_result | dbfleet.upgrade.fleet('reason') }} {{ fleet_plan_node.to }} was started again."
