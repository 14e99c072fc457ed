---
- name: Wait until the cluster reports the node's version
  ansible.builtin.include_tasks: query_cluster.yml
  vars:
    influxdb_enterprise_awaited: "{{ influxdb_enterprise_wanted }}"

- name: Require a healthy cluster with that version
  ansible.builtin.fail:
    msg: "{{ __influxdb_enterprise_problem }}"
  when: __influxdb_enterprise_problem | length > 0

- name: Wait for hinted handoff
  when: influxdb_enterprise_node.kind == 'data'
  block:
    - name: Poll the queues for this node
      ansible.builtin.include_tasks: query_handoff.yml
      vars:
        influxdb_enterprise_awaited: "{{ (__influxdb_enterprise_cluster | dbfleet.upgrade.influxdb_enterprise('member_in', influxdb_enterprise_node)).id }}"

    - name: Require empty queues
      ansible.builtin.fail:
        msg: "{{ __influxdb_enterprise_handoff | dbfleet.upgrade.influxdb_enterprise('not_drained') }}"
      when: __influxdb_enterprise_handoff | dbfleet.upgrade.influxdb_enterprise('not_drained') | length > 0

- name: Return a drained node to the load balancers
  when: influxdb_enterprise_node.out | length > 0
  block:
    - name: Compare the service before it gets traffic
      ansible.builtin.include_tasks: service.yml
      vars:
        influxdb_enterprise_service_state: compared
        influxdb_enterprise_probes: true
      when: fleet_plan_node.state == 'upgrade'

    - name: Require the same service
      ansible.builtin.fail:
        msg: "{{ fleet_service.objection }}"
      when: fleet_service.objection | default('') | length > 0

    - name: Return the node to the load balancers
      ansible.builtin.include_tasks: undrain.yml
