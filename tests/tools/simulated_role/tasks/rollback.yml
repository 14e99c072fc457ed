---
- name: Write the old version
  dbfleet.upgrade.fleet_step: {step: fleet.run_command}
  vars:
    __fleet_command: >-
      cd {{ fleet_state_dir }}; {{ before_rollback | default('true') }};
      echo {{ fleet_plan_node.from }} > version; echo rollback {{ inventory_hostname }} >> ../events
  changed_when: true

- name: Compare
  ansible.builtin.include_tasks: verify.yml
