---
- name: Check that every load balancer shows the node as up
  ansible.builtin.set_fact:
    fleet_findings: "{{ fleet_findings + (__cloudant_db_balancers.results | dbfleet.upgrade.cloudant_db('of_servers', cloudant_db_servers)) }}"
