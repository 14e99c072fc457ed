---
- name: Query the node
  ansible.builtin.import_tasks: query_node.yml

- name: Require that the target version serves
  ansible.builtin.fail:
    msg: "{{ __cloudant_db_server | dbfleet.upgrade.cloudant_db('not_serving', fleet_plan_node.to) }}"
  when: __cloudant_db_server | dbfleet.upgrade.cloudant_db('not_serving', fleet_plan_node.to) | length > 0

- name: Record the verification
  ansible.builtin.set_fact:
    fleet_phase_detail: "{{ fleet_plan_node.to }} serves, and the cluster is healthy"
