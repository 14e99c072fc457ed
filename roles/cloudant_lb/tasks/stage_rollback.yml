---
- name: Find the rollback package
  dbfleet.upgrade.node_package:
    name: "{{ cloudant_lb_package }}"
    version: "{{ fleet_plan_node.from }}"
    dest: "{{ fleet_state_dir }}/stage"
    sources: [cache]
    backup_id: "{{ fleet_plan_node.backup_id }}"
    service: "{{ cloudant_lb_service }}"
  register: __cloudant_lb_old

- name: Check that the old version accepts the current configuration
  ansible.builtin.include_tasks: validate_config.yml
  vars:
    cloudant_lb_next: "{{ __cloudant_lb_old }}"
