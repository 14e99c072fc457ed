---
- name: Check that a rollback package is available
  dbfleet.upgrade.node_package:
    name: "{{ cloudant_lb_package }}"
    version: "{{ cloudant_lb_node.version }}"
    dest: "{{ fleet_state_dir }}/stage"
    sources: [cache, installed]
  check_mode: true
  register: __cloudant_lb_back
  changed_when: false
  failed_when: false
  when: not fleet_rollback_package

- name: Check the packages
  ansible.builtin.set_fact:
    fleet_findings: "{{ fleet_findings + (cloudant_lb_node | dbfleet.upgrade.cloudant_lb('of_packages', cloudant_lb_offer, __rollback)) }}"
  vars:
    __rollback: "{{ fleet_packages.old if fleet_rollback_package else __cloudant_lb_back }}"

- name: Check that the package can be installed
  ansible.builtin.import_role:
    name: dbfleet.upgrade.fleet
    tasks_from: installable
    rolespec_validate: false
  vars:
    fleet_offer: "{{ cloudant_lb_offer }}"
    fleet_service_name: "{{ cloudant_lb_service }}"
