---
# A server that an operator disabled is left alone. The marker is written first, so the next run can undo an interrupted drain.
- name: Query the load balancers
  ansible.builtin.include_tasks: balancers.yml

- name: Require that the node can be drained
  ansible.builtin.fail:
    msg: "{{ __influxdb_enterprise_blockers | join('; ') }}"
  when: __influxdb_enterprise_blockers | length > 0
  vars:
    __influxdb_enterprise_blockers: "{{ __influxdb_enterprise_balancers.results | dbfleet.upgrade.influxdb_enterprise('of_balancers')
      | dbfleet.upgrade.fleet('speaking_against', fleet_accept) }}"

- name: Select the load balancers to drain
  ansible.builtin.set_fact:
    influxdb_enterprise_node: "{{ influxdb_enterprise_node | dbfleet.upgrade.influxdb_enterprise('leaving', __influxdb_enterprise_balancers.results) }}"

- name: Drain the node
  when: influxdb_enterprise_node.out | length > 0
  block:
    - name: Write the drain marker
      dbfleet.upgrade.node_note:
        path: "{{ influxdb_enterprise_out_file }}"
        content: "{{ {'balancers': influxdb_enterprise_node.out} | to_json }}"

    - name: Drain the node's server
      ansible.builtin.include_tasks: balancers.yml
      vars:
        influxdb_enterprise_check_only: false
        influxdb_enterprise_selected_balancers: "{{ influxdb_enterprise_node_balancers
          | dbfleet.upgrade.influxdb_enterprise('left', influxdb_enterprise_node) }}"
