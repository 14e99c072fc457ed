---
- name: Stage the new and the rollback package
  ansible.builtin.import_role:
    name: dbfleet.upgrade.fleet
    tasks_from: packages
    rolespec_validate: false
  vars:
    fleet_change:
      name: "{{ cloudant_db_package }}"
      from: "{{ cloudant_db_node.version }}"
      sha256: "{{ cloudant_db_offer.sha256 | default('') }}"

- name: Run the installation in check mode
  ansible.builtin.include_tasks: swap.yml
  vars:
    cloudant_db_is_trial: true
  when: not cloudant_db_node.resume
