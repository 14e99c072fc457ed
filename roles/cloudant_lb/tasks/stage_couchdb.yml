---
- name: Stage the new and the rollback package
  ansible.builtin.import_role:
    name: dbfleet.upgrade.fleet
    tasks_from: packages
    rolespec_validate: false
  vars:
    fleet_change:
      name: "{{ cloudant_lb_package }}"
      from: "{{ cloudant_lb_node.version }}"
      sha256: "{{ cloudant_lb_offer.sha256 | default('') }}"

- name: Check that the new version accepts the configuration
  ansible.builtin.include_tasks: validate_config.yml
  vars:
    cloudant_lb_next: "{{ fleet_new_package }}"
  when: cloudant_lb_node.resume is none
