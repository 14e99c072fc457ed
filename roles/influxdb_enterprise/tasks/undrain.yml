---
- name: Enable the node's server in the load balancers
  ansible.builtin.include_tasks: balancers.yml
  vars:
    influxdb_enterprise_check_only: false
    influxdb_enterprise_state: ready
    influxdb_enterprise_selected_balancers: "{{ influxdb_enterprise_node_balancers | dbfleet.upgrade.influxdb_enterprise('left', influxdb_enterprise_node) }}"

- name: Remove the drain marker
  ansible.builtin.file:
    path: "{{ influxdb_enterprise_out_file }}"
    state: absent

- name: Record that the node is not drained
  ansible.builtin.set_fact:
    influxdb_enterprise_node: "{{ influxdb_enterprise_node | combine({'out': []}) }}"
