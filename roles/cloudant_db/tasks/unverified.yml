---
# While the maintenance record has this mark, later runs compare with the same baseline, even if the node is back in service.
- name: Read the maintenance record
  ansible.builtin.slurp:
    src: "{{ cloudant_db_note }}"
  register: __cloudant_db_maintenance
  failed_when: false

- name: Mark the change as unverified
  dbfleet.upgrade.node_note:
    path: "{{ cloudant_db_note }}"
    content: "{{ (__cloudant_db_maintenance | dbfleet.upgrade.cloudant_db('read_note') or cloudant_db_node.resume)
      | combine({'unverified': true}) | to_json }}"

- name: Remember that the change is unverified
  ansible.builtin.set_fact:
    cloudant_db_unverified: true
