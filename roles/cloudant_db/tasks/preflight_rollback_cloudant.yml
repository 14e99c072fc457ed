---
- name: Report that Cloudant Local has no rollback
  ansible.builtin.set_fact:
    fleet_findings: "{{ fleet_findings + (cloudant_db_node | dbfleet.upgrade.cloudant_db('one_way')) }}"
