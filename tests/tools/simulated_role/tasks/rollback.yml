---
- name: Write the old version
  ansible.builtin.raw: cd {{ fleet_state_dir }}; echo {{ fleet_plan_node.from }} > version; echo rollback {{ inventory_hostname }} >> ../events
  changed_when: true

- name: Compare
  ansible.builtin.include_tasks: verify.yml
